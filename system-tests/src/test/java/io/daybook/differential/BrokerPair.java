package io.daybook.differential;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.awaitility.Awaitility;

/** Runs each step on both brokers, and keeps the steps and their differences for the report. */
final class BrokerPair {
    private static final int REPORTED_PER_STEP = 60;

    /** One step. It runs concurrently for both brokers, so it draws no random numbers and changes no shared state. */
    @FunctionalInterface
    interface Exchange {
        void run(ComparedBroker broker, Observations seen) throws Exception;
    }

    private final ComparedBroker kafka;
    private final ComparedBroker daybook;
    private final ApiVersionsResponseData offered;
    private final Draws draws;
    private final List<String> steps = new ArrayList<>();
    private boolean differed;

    BrokerPair(ComparedBroker kafka, ComparedBroker daybook, Draws draws) {
        this.kafka = kafka;
        this.daybook = daybook;
        this.draws = draws;
        this.offered = daybook.call(new ApiVersionsRequestData(), 0, ApiVersionsResponseData.class);
    }

    /** Draws a version that both brokers serve, the latest in half of the cases. */
    int version(ApiKeys api) {
        var range = Objects.requireNonNull(offered.apiKeys().find(api.id), "Daybook does not offer " + api);
        int any = draws.between(Math.max(range.minVersion(), api.oldestVersion()), range.maxVersion());
        return draws.oneIn(2) ? range.maxVersion() : any;
    }

    void note(String step) {
        steps.add(step);
    }

    /** Leaves both connections idle. The delay is a part of the workload, and waits for nothing. */
    void think(int millis) {
        note("think for " + millis + " ms");
        Awaitility.await().pollDelay(Duration.ofMillis(millis)).forever().until(() -> true);
    }

    /** Compares a step on which no later step depends, so that the sequence can continue after a difference. */
    void read(String step, Exchange exchange) throws Exception {
        compare(step, exchange, new Observations());
    }

    /** Compares a step that changes the brokers, and returns what Kafka reported. A difference ends the sequence. */
    Observations change(String step, Exchange exchange) throws Exception {
        Observations expected = new Observations();
        if (!compare(step, exchange, expected)) {
            throw new AssertionError("the states of the brokers may have diverged");
        }
        return expected;
    }

    /** Compares a change of topics or configs, and waits until Kafka's broker has applied it. */
    Observations changeMetadata(String step, Exchange exchange) throws Exception {
        Observations expected = change(step, exchange);
        MetadataBarrier.await(kafka);
        return expected;
    }

    private boolean compare(String step, Exchange exchange, Observations expected) throws Exception {
        note(step);
        FutureTask<Observations> onKafka = new FutureTask<>(() -> {
            exchange.run(kafka, expected);
            return expected;
        });
        Thread thread = new Thread(onKafka, "stock-kafka-client");
        thread.start();
        Observations actual = new Observations();
        try {
            exchange.run(daybook, actual);
        } finally {
            thread.join();
        }
        List<String> differences = onKafka.get().unlistedDifferences(actual);
        differences.stream().limit(REPORTED_PER_STEP).forEach(difference -> note("    DIFFERENT " + difference));
        differed |= !differences.isEmpty();
        return differences.isEmpty();
    }

    void learnTopicId(String topic) {
        kafka.learnTopicId(topic);
        daybook.learnTopicId(topic);
    }

    /** Runs steps, and fails with all of them if one fails or shows an unlisted difference. */
    void verify(String title, CallSequence.Action action) {
        try {
            action.run();
        } catch (Exception | AssertionError failure) {
            note("    FAILED " + failure);
            throw new AssertionError(title + ":\n" + String.join("\n", steps), failure);
        }
        if (differed) {
            throw new AssertionError(title + ":\n" + String.join("\n", steps));
        }
    }
}
