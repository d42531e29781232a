package io.daybook.namespace;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.daybook.namespace.client.Namespaces;
import io.daybook.stream.PositionToken;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamReader;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.opentest4j.TestAbortedException;
import org.reactivestreams.tck.PublisherVerification;
import org.reactivestreams.tck.TestEnvironment;
import org.reactivestreams.tck.flow.FlowPublisherVerification;
import org.testng.SkipException;

/**
 * Runs the Reactive Streams TCK against {@link StreamReader#publisher()} on a real cluster. Only optional rules may be
 * skipped.
 */
class PublisherRulesTest {
    // The number of records for tests that ask for an endless stream. None of them reads this far.
    private static final int ENDLESS_STREAM_RECORDS = 1_000;

    private static Daybook daybook;

    @BeforeAll
    static void start() {
        daybook = Daybook.of(Namespaces.connect(SharedCluster.uri().toString(), SharedCluster.newNamespace())
                .join());
    }

    @AfterAll
    static void stop() {
        daybook.close();
    }

    @TestFactory
    @Tag("extended")
    Stream<DynamicTest> rules() {
        return Arrays.stream(PublisherVerification.class.getMethods())
                .filter(method -> method.isAnnotationPresent(org.testng.annotations.Test.class))
                .sorted(Comparator.comparing(Method::getName))
                .map(rule -> dynamicTest(rule.getName(), () -> check(rule)));
    }

    private static void check(Method rule) throws Throwable {
        ReaderVerification verification = new ReaderVerification();
        verification.setUp();
        try {
            rule.invoke(verification);
        } catch (InvocationTargetException failed) {
            if (failed.getCause() instanceof SkipException skipped) {
                assertThat(rule.getName()).as(skipped.getMessage()).doesNotStartWith("required_");
                throw new TestAbortedException(skipped.getMessage());
            }
            throw failed.getCause();
        }
    }

    /** Creates publishers for streams with the requested number of records. */
    private static final class ReaderVerification extends FlowPublisherVerification<Records> {
        ReaderVerification() {
            super(new TestEnvironment(2_000, 100), 5_000);
        }

        @Override
        public Flow.Publisher<Records> createFlowPublisher(long elements) {
            return open(elements).publisher();
        }

        @Override
        public Flow.Publisher<Records> createFailedFlowPublisher() {
            Flow.Publisher<Records> taken = open(1).publisher();
            taken.subscribe(new IdleSubscriber());
            return taken;
        }

        private static StreamReader open(long elements) {
            String name = "of-" + elements;
            if (daybook.createIfMissing(name)) {
                try (LogWriter writer = daybook.openWriter(name)) {
                    for (long i = 0; i < Math.min(elements, ENDLESS_STREAM_RECORDS); i++) {
                        writer.append("record " + i);
                    }
                    if (elements < ENDLESS_STREAM_RECORDS) {
                        writer.async().seal().join();
                    }
                }
            }
            return new SingleRecordReader(
                    daybook.async().openReader(name, StartPosition.head()).join());
        }
    }

    /** Reads one record at a time, so that each record is one element of the publisher. */
    private record SingleRecordReader(StreamReader reader) implements StreamReader {
        @Override
        public CompletableFuture<Records> next() {
            return reader.next(1, 1 << 20, Duration.ofDays(1));
        }

        @Override
        public CompletableFuture<Records> next(int maxRecords, long maxBytes, Duration maxWait) {
            return reader.next(maxRecords, maxBytes, maxWait);
        }

        @Override
        public StreamId stream() {
            return reader.stream();
        }

        @Override
        public long offset() {
            return reader.offset();
        }

        @Override
        public PositionToken position() {
            return reader.position();
        }

        @Override
        public void close() {
            reader.close();
        }
    }

    private static final class IdleSubscriber implements Flow.Subscriber<Records> {
        @Override
        public void onSubscribe(Flow.Subscription subscription) {}

        @Override
        public void onNext(Records records) {}

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onComplete() {}
    }
}
