package io.daybook.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamWriter;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.platform.testkit.engine.EngineTestKit;

/** Checks that each fault of the test kit has its documented effect, and is removed after its test. */
@DaybookTest(bookies = 4)
class DaybookTestTest {

    @Test
    void givesEachTestItsOwnNamespace(Daybook daybook, TestCluster cluster) {
        daybook.createIfMissing("orders");

        assertThat(daybook.list("")).containsExactly("orders");
        try (Daybook other = cluster.connect("another")) {
            assertThat(other.list("")).isEmpty();
        }
    }

    @Test
    void theApplicationSeesTheStreamsOfTheTest(TestCluster cluster) {
        try (Daybook test = cluster.connect("default");
                Daybook application = Daybook.connect(cluster.uri())) {
            test.createIfMissing("invoices");
            assertThat(application.list("invoices")).containsExactly("invoices");
        }
    }

    @Nested
    class NestedTests {

        @Test
        void sharesClusterWithNestedTests(Daybook daybook, TestCluster cluster) {
            assertThat(cluster.size()).isEqualTo(4);
            assertThat(daybook.list("")).isEmpty();
        }
    }

    @Test
    void delaysAppendsOnSlowDisk(Daybook daybook, TestCluster cluster) {
        daybook.createIfMissing("orders");
        try (LogWriter writer = daybook.openWriter("orders")) {
            writer.append("one");
            for (int k = 0; k < cluster.size(); k++) {
                cluster.bookie(k).slowDisk(Duration.ofMillis(300));
            }

            // A lower bound that the injected delay guarantees on any machine.
            assertThat(timed(() -> writer.append("two"))).isGreaterThan(Duration.ofMillis(300));
        }
    }

    @Test
    void rejectsEntriesOnFullDiskUntilHealed(TestCluster cluster) {
        TestBookie bookie = cluster.bookie(2).fullDisk();
        assertThat(cluster)
                .hasToString(cluster.toString())
                .asString()
                .contains("bookie 2 (" + bookie.name() + ") up, its disk full");
        try (Registrations registrations =
                Registrations.open(io.daybook.ledger.metadata.MetadataUri.parse(cluster.uri()))) {
            assertThat(registrations.find(bookie.id()).readOnly()).isTrue();

            cluster.heal();

            assertThat(registrations.find(bookie.id()).readOnly()).isFalse();
        }
    }

    @Test
    void delaysAppendsWhileConnectionsAreCut(Daybook daybook, TestCluster cluster) {
        daybook.createIfMissing("orders");
        StreamWriter writer = daybook.async().openWriter("orders").join();
        writer.append(LogRecord.of("one")).join();
        for (int k = 0; k < cluster.size(); k++) {
            cluster.bookie(k).cut();
        }

        CompletableFuture<AppendResult> second = writer.append(LogRecord.of("two"));
        assertThatThrownBy(() -> second.get(200, java.util.concurrent.TimeUnit.MILLISECONDS))
                .isInstanceOf(java.util.concurrent.TimeoutException.class);
        cluster.heal();

        assertThat(second.join().firstOffset()).isEqualTo(1);
    }

    @Test
    void keepsClientWorkingAfterSessionExpiry(Daybook daybook, TestCluster cluster) {
        daybook.createIfMissing("orders");
        try (LogWriter writer = daybook.openWriter("orders")) {
            writer.append("one");

            cluster.loseSessions();

            assertThat(writer.append("two").firstOffset()).isEqualTo(1);
        }
        assertThat(daybook.describe("orders").tail()).isEqualTo(2);
    }

    @Test
    void rejectsUnknownBookieNumber(TestCluster cluster) {
        assertThatThrownBy(() -> cluster.bookie(4))
                .hasMessageContaining("there is no bookie 4: this cluster has 0 to 3");
    }

    @Test
    void addsClusterStateToTestFailure() {
        Throwable[] failure = new Throwable[1];
        System.setProperty("daybook.testkit.failing", "true");
        try {
            EngineTestKit.engine("junit-jupiter")
                    .selectors(selectClass(Failing.class))
                    .execute()
                    .testEvents()
                    .failed()
                    .stream()
                    .forEach(event ->
                            failure[0] = event.getRequiredPayload(org.junit.platform.engine.TestExecutionResult.class)
                                    .getThrowable()
                                    .orElseThrow());
        } finally {
            System.clearProperty("daybook.testkit.failing");
        }

        assertThat(failure[0]).hasMessage("on purpose");
        assertThat(failure[0].getSuppressed()).hasSize(1);
        assertThat(failure[0].getSuppressed()[0]).hasMessageContaining("bookie 0 (b1) stopped by the test");
    }

    /** A test that fails on purpose. Only {@link #addsClusterStateToTestFailure} runs it. */
    @DaybookTest(bookies = 1)
    @EnabledIfSystemProperty(named = "daybook.testkit.failing", matches = "true")
    static class Failing {
        @Test
        void fails(TestCluster cluster) {
            cluster.bookie(0).stop();
            throw new IllegalStateException("on purpose");
        }
    }

    private static Duration timed(Runnable work) {
        long start = io.daybook.base.time.SystemClock.INSTANCE.nanos();
        work.run();
        return Duration.ofNanos(io.daybook.base.time.SystemClock.INSTANCE.nanos() - start);
    }
}
