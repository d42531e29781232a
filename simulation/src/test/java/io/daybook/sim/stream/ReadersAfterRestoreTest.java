package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.namespace.Namespace;
import io.daybook.proxy.follow.SharedTails;
import io.daybook.sim.SimMetadata;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests readers that stay open while the metadata is restored from a backup, after which offsets are reused. */
final class ReadersAfterRestoreTest {
    private static final Duration SETTLE_TIME = Duration.ofSeconds(15);

    private final StreamWorld world = new StreamWorld(3);
    private final Namespace writerNamespace = world.process("a");
    private final Namespace readerNamespace = world.process("b");
    private final SharedTails tails =
            new SharedTails(readerNamespace, world.sim.node("b").loop("proxy"));
    private SimMetadata.Backup backup;

    @BeforeEach
    void backUp() {
        world.await(writerNamespace.create("s"));
        append(writerNamespace, "first");
        backup = world.sim.metadata().backup();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void failsReaderThatReadLostRecords(boolean shared) {
        StreamReader reader = open(shared, StartPosition.head());
        append(writerNamespace, "lost1", "lost2");
        assertThat(read(reader, 3)).containsExactly("first", "lost1", "lost2");

        restoreAndAppend();

        assertFails(reader);
        assertFails(reader);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void failsReaderThatStartedAfterLostRecords(boolean shared) {
        append(writerNamespace, "lost1", "lost2");
        StreamReader reader = open(shared, StartPosition.tail());

        restoreAndAppend();

        assertFails(reader);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void doesNotServeLostRecordsFromCache(boolean sealed) {
        StreamReader idle = open(true, StartPosition.tail());
        append(writerNamespace, "lost1", "lost2");
        if (sealed) {
            world.await(world.await(writerNamespace.open("s")).seal(WriterOptions.DEFAULT));
            world.sim.runFor(SETTLE_TIME);
        }

        restoreAndAppend();

        assertThat(read(open(true, StartPosition.offset(1)), 3)).containsExactly("new1", "new2", "new3");
        assertFails(idle);
    }

    @Test
    void keepsReaderThatSawNoLostRecords() {
        StreamReader reader = open(false, StartPosition.head());
        assertThat(read(reader, 1)).containsExactly("first");
        append(writerNamespace);

        restoreAndAppend();

        assertThat(read(reader, 3)).containsExactly("new1", "new2", "new3");
    }

    private StreamReader open(boolean shared, StartPosition start) {
        StreamReader reader = world.await(
                shared ? tails.open("s", start, ReaderOptions.DEFAULT) : readerNamespace.openReader("s", start));
        world.sim.runFor(Duration.ofSeconds(1));
        return reader;
    }

    private void append(Namespace namespace, String... texts) {
        StreamWriter writer = world.await(namespace.openWriter("s"));
        for (String text : texts) {
            world.await(writer.append(LogRecord.of(text)));
        }
        world.sim.runFor(Duration.ofSeconds(1));
        world.await(writer.close());
        world.sim.runFor(Duration.ofSeconds(1));
    }

    /** Pauses the readers, restores the backup, and appends past their position before they resume. */
    private void restoreAndAppend() {
        world.sim.node("b").pause(SETTLE_TIME);
        world.sim.metadata().restore(backup);
        append(world.process("c"), "new1", "new2", "new3");
        world.sim.runFor(SETTLE_TIME.multipliedBy(2));
    }

    private List<String> read(StreamReader reader, int count) {
        List<String> texts = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            world.await(reader.next(1, 1, SETTLE_TIME)).forEach(record -> texts.add(record.text()));
        }
        return texts;
    }

    private void assertFails(StreamReader reader) {
        assertThatThrownBy(() -> read(reader, 1))
                .isInstanceOf(StreamException.DataLost.class)
                .hasMessageContaining("metadata restore");
    }
}
