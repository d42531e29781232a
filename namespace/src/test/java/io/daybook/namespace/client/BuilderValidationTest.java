package io.daybook.namespace.client;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.daybook.base.config.DataSize;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.stream.reader.ReaderConfig;
import io.daybook.stream.writer.WriterConfig;
import java.time.Duration;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/**
 * Tests that the builders of the client's configurations reject values that would make the client hang or fail later.
 */
final class BuilderValidationTest {
    @TestFactory
    Stream<DynamicTest> anUnusableValueIsRejectedByName() {
        Duration negative = Duration.ofSeconds(-1);
        return Stream.of(
                rejects(
                        "addTimeout must be positive",
                        () -> ClientConfig.builder().addTimeout(Duration.ZERO)),
                rejects(
                        "readTimeout must be positive",
                        () -> ClientConfig.builder().readTimeout(Duration.ZERO)),
                rejects(
                        "addTimeout must not be null",
                        () -> ClientConfig.builder().addTimeout(null)),
                rejects(
                        "ownerLease must be positive",
                        () -> WriterConfig.builder().ownerLease(Duration.ZERO)),
                rejects(
                        "linger must not be negative",
                        () -> WriterConfig.builder().linger(negative)),
                rejects(
                        "queueSizeMax must be positive",
                        () -> WriterConfig.builder().queueSizeMax(DataSize.bytes(0))),
                rejects(
                        "readAheadEntries must be positive",
                        () -> ReaderConfig.builder().readAheadEntries(-1)),
                rejects(
                        "openTimeout must be positive",
                        () -> NamespaceConfig.builder().openTimeout(negative)),
                rejects(
                        "streamRoot must be an absolute path",
                        () -> NamespaceConfig.builder().streamRoot("x")),
                rejects(
                        "'a/b' is not a valid namespace name",
                        () -> NamespaceConfig.builder().namespace("a/b")));
    }

    private static DynamicTest rejects(String message, ThrowingCallable setter) {
        return dynamicTest(message, () -> assertThatThrownBy(setter).hasMessageContaining(message));
    }
}
