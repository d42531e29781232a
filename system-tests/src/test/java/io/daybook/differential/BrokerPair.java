package io.daybook.differential;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.awaitility.Awaitility;

/** Runs each step on both brokers, and keeps the steps and their differences for the report. */
final class BrokerPair {
    private static final int REPORTED_PER_STEP = 60;
    private static final Duration STEP_TIMEOUT = Duration.ofMinutes(3);
    // Kafka also gives these errors while it creates or loads the storage of a group, at first use and after a start.
    private static final String COORDINATOR_LOADING = ".* after COORDINATOR_(NOT_AVAILABLE|LOAD_IN_PROGRESS).*";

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
    private boolean recovering;

    BrokerPair(ComparedBroker kafka, ComparedBroker daybook, Draws draws) {
        this.kafka = kafka;
        this.daybook = daybook;
        this.draws = draws;
        this.offered = daybook.call(new ApiVersionsRequestData(), 0, ApiVersionsResponseData.class);
    }

    boolean isOffered(ApiKeys api) {
        return offered.apiKeys().find(api.id) != null;
    }

    /** Draws a version that both brokers serve, the latest in half of the cases. */
    int version(ApiKeys api) {
        var range = Objects.requireNonNull(offered.apiKeys().find(api.id), "Daybook does not offer " + api);
        int any = draws.between(Math.max(range.minVersion(), api.oldestVersion()), range.maxVersion());
        return draws.oneIn(2) ? range.maxVersion() : any;
    }

    void note(String step) {
        steps.add(Instant.now().truncatedTo(ChronoUnit.MILLIS) + " " + step);
    }

    /** Restarts Daybook. During {@code recovery}, it may give any transient error, as a starting Kafka broker does. */
    void restart(CallSequence.Restarter restarter, boolean kill, CallSequence.Action recovery) throws Exception {
        note("restart Daybook after " + (kill ? "SIGKILL" : "SIGTERM"));
        await("Daybook", start(() -> restarter.restart(kill)));
        daybook.reconnect();
        recovering = true;
        recovery.run();
        recovering = false;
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
        Observations actual = new Observations();
        kafka.startStep();
        daybook.startStep();
        Future<Boolean> onKafka = start(() -> exchange.run(kafka, expected));
        await("Daybook", start(() -> exchange.run(daybook, actual)));
        await("Kafka", onKafka);
        List<String> differences = new ArrayList<>(expected.unlistedDifferences(actual));
        for (String retry : daybook.retries()) {
            if (!recovering && !retry.matches(COORDINATOR_LOADING) && !ListedDifference.permits(retry)) {
                differences.add(retry);
            }
        }
        differences.stream().limit(REPORTED_PER_STEP).forEach(difference -> note("    DIFFERENT " + difference));
        differed |= !differences.isEmpty();
        return differences.isEmpty();
    }

    private static Future<Boolean> start(CallSequence.Action action) {
        FutureTask<Boolean> task = new FutureTask<>(() -> {
            action.run();
            return true;
        });
        Thread thread = new Thread(task, "compared-step");
        thread.setDaemon(true);
        thread.start();
        return task;
    }

    /** Limits every wait, including those for a socket's write and a process's start, which have no timeout. */
    private static void await(String broker, Future<Boolean> task) throws InterruptedException {
        try {
            task.get(STEP_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException failed) {
            throw new AssertionError("the step failed on %s: %s".formatted(broker, failed.getCause()), failed);
        } catch (TimeoutException late) {
            throw new AssertionError("the step hangs on " + broker, late);
        }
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
            daybook.retries().forEach(retry -> note("    Daybook: " + retry));
            note("    FAILED " + failure);
            throw new AssertionError(title + ":\n" + String.join("\n", steps), failure);
        }
        if (differed) {
            throw new AssertionError(title + ":\n" + String.join("\n", steps));
        }
    }
}
