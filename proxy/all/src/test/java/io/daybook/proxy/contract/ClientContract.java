package io.daybook.proxy.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogWriter;
import io.daybook.namespace.Namespace;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StreamConfig;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.assertj.core.api.AbstractThrowableAssert;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs the tests of a subclass once with each client. */
@ParameterizedClass(name = "{0}")
@EnumSource(ClientKind.class)
@Timeout(60)
abstract class ClientContract {
    private static final AtomicInteger NAMES = new AtomicInteger();

    static Daybook daybook;
    static Namespace namespace;

    @Parameter
    ClientKind kind;

    /** A stream name that no other test uses. */
    final String name = newName();

    @BeforeParameterizedClassInvocation
    static void connect(ClientKind kind) {
        daybook = kind.connect();
        namespace = daybook.async();
    }

    @AfterParameterizedClassInvocation
    static void disconnect() {
        daybook.close();
    }

    static String newName() {
        return "contract-%05d".formatted(NAMES.incrementAndGet());
    }

    /** Creates the stream {@link #name} with these records. */
    void createWith(String... texts) {
        daybook.create(name, StreamConfig.DEFAULT);
        if (texts.length > 0) {
            try (LogWriter writer = daybook.openWriter(name)) {
                writer.append(records(texts), AppendOptions.DEFAULT);
            }
        }
    }

    static List<LogRecord> records(String... texts) {
        return Arrays.stream(texts).map(LogRecord::of).toList();
    }

    static List<String> texts(Iterable<ReadRecord> records) {
        List<String> texts = new ArrayList<>();
        records.forEach(record -> texts.add(record.text()));
        return texts;
    }

    static <T> T await(CompletableFuture<T> future) {
        return Awaiting.real(future);
    }

    /**
     * Asserts on the exception exactly as a callback of the future receives it, so that an unexpected wrapper fails the
     * test.
     */
    static AbstractThrowableAssert<?, Throwable> assertThatFailureOf(CompletableFuture<?> future) {
        Throwable failure = await(future.handle((value, thrown) -> thrown));
        return assertThat(failure);
    }
}
