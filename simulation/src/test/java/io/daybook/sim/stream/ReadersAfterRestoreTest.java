package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.namespace.Namespace;
import io.daybook.proxy.owned.SharedTails;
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
    private static final Duration SETTLED = Duration.ofSeconds(15);

    private final StreamWorld world = new StreamWorld(3);
    private final Namespace writing = world.process("a");
    private final Namespace reading = world.process("b");
    private final SharedTails tails =
            new SharedTails(reading, world.world.node("b").loop("proxy"));
    private SimMetadata.Backup backup;

    @BeforeEach
    void backUp() {
        world.await(writing.create("s"));
        append(writing, "first");
        backup = world.world.metadata().backup();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReaderOfLostRecordsFails(boolean shared) {
        StreamReader reader = open(shared, StartPosition.head());
        append(writing, "lost1", "lost2");
        assertThat(read(reader, 3)).containsExactly("first", "lost1", "lost2");

        restoreAndAppend();

        assertFails(reader);
        assertFails(reader);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReaderThatStartedAfterLostRecordsFails(boolean shared) {
        append(writing, "lost1", "lost2");
        StreamReader reader = open(shared, StartPosition.tail());

        restoreAndAppend();

        assertFails(reader);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNewFollowerGetsNoLostRecordsFromTheCache(boolean sealed) {
        StreamReader idle = open(true, StartPosition.tail());
        append(writing, "lost1", "lost2");
        if (sealed) {
            world.await(world.await(writing.open("s")).seal(WriterOptions.DEFAULT));
            world.world.runFor(SETTLED);
        }

        restoreAndAppend();

        assertThat(read(open(true, StartPosition.offset(1)), 3)).containsExactly("new1", "new2", "new3");
        assertFails(idle);
    }

    @Test
    void aReaderThatHasSeenNoLostRecordContinues() {
        StreamReader reader = open(false, StartPosition.head());
        assertThat(read(reader, 1)).containsExactly("first");
        append(writing);

        restoreAndAppend();

        assertThat(read(reader, 3)).containsExactly("new1", "new2", "new3");
    }

    private StreamReader open(boolean shared, StartPosition start) {
        StreamReader reader =
                world.await(shared ? tails.open("s", start, ReaderOptions.DEFAULT) : reading.openReader("s", start));
        world.world.runFor(Duration.ofSeconds(1));
        return reader;
    }

    private void append(Namespace namespace, String... texts) {
        StreamWriter writer = world.await(namespace.openWriter("s"));
        for (String text : texts) {
            world.await(writer.append(LogRecord.of(text)));
        }
        world.world.runFor(Duration.ofSeconds(1));
        world.await(writer.close());
        world.world.runFor(Duration.ofSeconds(1));
    }

    /** The readers miss the restored state: they see the metadata only after it has grown past their position. */
    private void restoreAndAppend() {
        world.world.node("b").pause(SETTLED);
        world.world.metadata().restore(backup);
        append(world.process("c"), "new1", "new2", "new3");
        world.world.runFor(SETTLED.multipliedBy(2));
    }

    private List<String> read(StreamReader reader, int count) {
        List<String> texts = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            world.await(reader.next(1, 1, SETTLED)).forEach(record -> texts.add(record.text()));
        }
        return texts;
    }

    private void assertFails(StreamReader reader) {
        assertThatThrownBy(() -> read(reader, 1))
                .isInstanceOf(StreamException.DataLost.class)
                .hasMessageContaining("metadata restore");
    }
}
