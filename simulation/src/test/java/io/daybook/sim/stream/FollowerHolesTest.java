package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.namespace.Namespace;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.proxy.follow.SharedTails;
import io.daybook.sim.SimNode;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.record.RecordCursor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Followers of a proxy that key compaction overtakes. */
class FollowerHolesTest {
    private static final Duration ROUND = Duration.ofMinutes(1);

    private final StreamWorld world = new StreamWorld(3);
    private final Namespace namespace = world.process("a");
    private final SimNode node = world.sim.node("a");

    @BeforeEach
    void enableCompaction() {
        world.await(new NamespaceFeatures(node.metaStore(), world.layout(), node.loop("tool"))
                .enable(StreamFeature.supported()));
    }

    @Test
    void continuesWithoutRepetitionOnlyIfHolesAreAccepted() {
        LogStream stream = world.await(namespace.create("s"));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        for (byte key : new byte[] {0, 1, 1, 2}) {
            world.await(writer.append(LogRecord.of("").withKey(new byte[] {key})));
        }
        world.await(writer.close());
        SharedTails tails = new SharedTails(namespace, node.loop("proxy"));
        StreamReader strict = world.await(tails.open(stream, StartPosition.head(), ReaderOptions.DEFAULT));
        ReaderOptions stored = ReaderOptions.skipping(Gap.Reason.REMOVED).withStored(true);
        StreamReader follower = world.await(tails.open(stream, StartPosition.head(), stored));
        assertThat(world.await(follower.next(1, 1, ROUND)).endOffset(0)).isEqualTo(1);

        world.await(stream.configure(config -> config.withCompaction(CompactionPolicy.ON)));
        world.janitor();
        world.sim.runFor(ROUND);
        world.await(stream.requestCompaction());
        world.sim.runFor(ROUND);

        StoredBatch batch = world.await(follower.next(1, 1, ROUND)).batches().get(0);
        RecordCursor records = RecordCursor.of(batch);
        assertThat(batch.firstOffset()).isEqualTo(1);
        assertThat(records.next()).isTrue();
        assertThat(records.offset()).isEqualTo(2);
        assertThatThrownBy(() -> world.await(strict.next(1, 1, ROUND))).isInstanceOf(StreamException.Unsupported.class);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void deliversEachSurvivorOnceIfTheSharedReaderIsOvertaken(boolean stored) {
        LogStream stream = world.await(namespace.create("s"));
        SharedTails tails =
                new SharedTails(world.process("b"), world.sim.node("b").loop("proxy"));
        ReaderOptions holes = ReaderOptions.skipping(Gap.Reason.REMOVED).withStored(stored);
        StreamReader waiting = world.await(tails.open("s", StartPosition.tail(), holes));
        StreamReader behind = world.await(tails.open("s", StartPosition.tail(), holes));
        StreamReader strict =
                world.await(tails.open("s", StartPosition.tail(), ReaderOptions.DEFAULT.withStored(stored)));
        world.sim.runFor(ROUND);
        segment("ab");
        for (StreamReader follower : List.of(waiting, behind, strict)) {
            assertThat(offsets(world.await(follower.next(1, 1, ROUND)))).containsExactly(0L);
            assertThat(SharedTails.progress(follower).sharers()).isEqualTo(3);
        }
        assertThat(offsets(world.await(waiting.next(1, 1, ROUND)))).containsExactly(1L);
        CompletableFuture<Records> pending = waiting.next(1, 1, Duration.ofHours(1));
        world.janitor();
        world.sim.runFor(ROUND);

        world.sim.node("b").pause(Duration.ofMinutes(30));
        segment("ccdede");
        world.await(stream.configure(config -> config.withCompaction(CompactionPolicy.ON)));
        world.sim.runFor(Duration.ofMinutes(31));

        List<Long> received = offsets(world.await(pending));
        segment("f");
        world.await(world.await(namespace.openWriter("s")).seal());
        received.addAll(readToEnd(waiting));
        assertThat(received).containsExactly(3L, 6L, 7L, 8L);
        assertThat(readToEnd(behind)).containsExactly(1L, 3L, 6L, 7L, 8L);
        assertThatThrownBy(() -> readToEnd(strict)).isInstanceOf(StreamException.Unsupported.class);
    }

    /** Appends one batch for each character of {@code keys}. */
    private void segment(String keys) {
        StreamWriter writer = world.await(namespace.openWriter("s"));
        keys.chars().forEach(key -> world.await(writer.append(LogRecord.of("").withKey(new byte[] {(byte) key}))));
        world.await(writer.close());
    }

    private List<Long> readToEnd(StreamReader follower) {
        List<Long> all = new ArrayList<>();
        Records page;
        do {
            page = world.await(follower.next(1, 1, ROUND));
            assertThat(page.equals(Records.NONE)).as("the read timed out").isFalse();
            all.addAll(offsets(page));
        } while (!page.endOfStream());
        return all;
    }

    private static List<Long> offsets(Records page) {
        List<Long> offsets = new ArrayList<>();
        page.forEach(record -> offsets.add(record.offset()));
        for (StoredBatch batch : page.batches()) {
            RecordCursor records = RecordCursor.of(batch);
            while (records.next()) {
                offsets.add(records.offset());
            }
        }
        return offsets;
    }
}
