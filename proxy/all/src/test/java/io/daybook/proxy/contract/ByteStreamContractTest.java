package io.daybook.proxy.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.Gap;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.WriterOptions;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An {@code OutputStream} and an {@code InputStream} over a stream. */
class ByteStreamContractTest extends ClientContract {
    @Test
    void readsBackMoreBytesThanOneAppendHolds() throws IOException {
        createWith();
        byte[] bytes = new byte[5_000_001];
        new Random(1).nextBytes(bytes);
        long end;
        try (LogWriter writer = daybook.openWriter(name)) {
            try (OutputStream out = writer.outputStream()) {
                out.write(bytes[0]);
                out.flush();
                assertThat(writer.committedTail()).isEqualTo(1);
                out.write(bytes, 1, bytes.length - 1);
            }
            end = writer.committedTail();
            writer.append("after");
        }

        try (LogReader reader = daybook.openReader(name)) {
            assertThat(reader.inputStream(end).readAllBytes()).isEqualTo(bytes);
            assertThat(reader.inputStream()).hasContent("after");
        }
    }

    @Test
    void throwsOnEveryCallAfterAppendHasFailed() throws IOException {
        createWith();
        LogWriter writer = daybook.openWriter(name, WriterOptions.takingOver());
        OutputStream out = writer.outputStream();
        daybook.openWriter(name, WriterOptions.takingOver()).close();

        out.write(1);

        assertThatIOException().isThrownBy(out::flush).withCauseInstanceOf(StreamException.OwnershipLost.class);
        assertThatIOException().isThrownBy(() -> out.write(2));
        assertThatIOException().isThrownBy(out::close);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void throwsInsteadOfSkippingTruncatedBytes(long head) {
        createWith("a", "b");
        daybook.truncate(name, StartPosition.offset(head));

        try (LogReader reader =
                daybook.openReader(name, StartPosition.offset(0), ReaderOptions.skipping(Gap.Reason.TRUNCATED))) {
            InputStream in = reader.inputStream();
            assertThatIOException().isThrownBy(in::read).withMessageContaining("missing");
            assertThatIOException().isThrownBy(in::read).withMessageContaining("missing");
        }
    }

    @Test
    void tellsEndOfSealedStreamFromTimeout() {
        createWith("a");
        try (LogReader reader = daybook.openReader(name)) {
            reader.next();
            assertThat(reader.next(Duration.ZERO)).isNull();
            assertThat(reader.isAtEnd()).isFalse();

            daybook.seal(name);

            assertThat(reader.next(Duration.ofMinutes(1))).isNull();
            assertThat(reader.isAtEnd()).isTrue();
        }
    }
}
