package io.daybook.proxy.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.CompactionStatus;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class CompactionContractTest extends ClientContract {
    private static final StreamConfig COMPACTED = StreamConfig.DEFAULT.withCompaction(CompactionPolicy.ON);
    private static final ReaderOptions WITH_HOLES = ReaderOptions.skipping(Gap.Reason.REMOVED);

    private static LogRecord keyed(String key) {
        return LogRecord.of("value").withKey(key.getBytes(StandardCharsets.UTF_8));
    }

    /** Creates a stream that has only the offsets 1, 5 and 6. */
    static LogStream createCompacted(Daybook client, String name) {
        LogStream stream = await(client.async().create(name, COMPACTED));
        try (LogWriter writer = client.openWriter(name)) {
            writer.append(
                    "abaaaac"
                            .chars()
                            .mapToObj(key -> keyed(Character.toString(key)))
                            .toList(),
                    AppendOptions.DEFAULT);
        }
        compact(stream, 7);
        return stream;
    }

    static void compact(LogStream stream, long tail) {
        Awaiting.until("the records are readable", () -> await(stream.tail()) == tail);
        await(stream.requestCompaction());
        Awaiting.until("the pass ends", () -> {
            CompactionStatus status =
                    Objects.requireNonNull(await(stream.describe()).compaction());
            assertThat(status.failure()).isNull();
            return !status.requested();
        });
    }

    @Test
    void readsNewestRecordOfEachKeyFromEveryOffset() {
        LogStream stream = createCompacted(daybook, name);

        assertThat(await(stream.describe()).compaction()).isEqualTo(new CompactionStatus(7, 0, false, 0, null, 7));
        for (long from = 0; from < 7; from++) {
            try (StreamReader reader = await(stream.openReader(StartPosition.offset(from), WITH_HOLES))) {
                for (long offset : new long[] {1, 5, 6}) {
                    if (offset >= from) {
                        Records records = await(reader.next(1, 1, Duration.ofMinutes(1)));
                        assertThat(records.gaps()).isEmpty();
                        assertThat(records.records().get(0).offset()).isEqualTo(offset);
                        assertThat(reader.offset()).isEqualTo(offset + 1);
                    }
                }
            }
        }
        assertThat(await(stream.truncate(StartPosition.tail())).head()).isEqualTo(7);
    }

    @Test
    @Tag("extended")
    void readsBeyondAnEarlierTailOnlyAsFarAsCompactionHasOvertakenIt() {
        LogStream stream = createCompacted(daybook, name);
        try (LogReader reader = daybook.openReader(name, StartPosition.head(), WITH_HOLES);
                LogWriter writer = daybook.openWriter(name)) {
            Iterable<ReadRecord> records = reader.toTail();
            writer.append(keyed("b"));
            compact(stream, 8);
            writer.append(keyed("d"));

            List<Long> offsets = new ArrayList<>();
            records.forEach(record -> offsets.add(record.offset()));
            assertThat(offsets).endsWith(5L, 6L, 7L);
        }
    }

    @Test
    void followsTailOnlyIfReaderAcceptsHoles() {
        LogStream stream = await(namespace.create(name, COMPACTED));

        try (StreamReader reader = await(stream.openReader(StartPosition.tail(), WITH_HOLES));
                LogWriter writer = daybook.openWriter(name)) {
            writer.append(keyed("a"));
            assertThat(await(reader.next()).size()).isEqualTo(1);
            for (StartPosition start : List.of(StartPosition.head(), StartPosition.tail())) {
                assertThatFailureOf(stream.openReader(start))
                        .isInstanceOf(StreamException.Unsupported.class)
                        .hasMessageContaining("Gap.Reason.REMOVED");
            }
        }
    }

    @Test
    void turnsCompactionOnForExistingStream() {
        LogStream stream = await(namespace.create(name));
        CompactionPolicy policy = CompactionPolicy.ON
                .withLagMin(Duration.ofHours(1))
                .withLagMax(Duration.ofHours(2))
                .withDirtyRatio(0)
                .withTombstoneRetention(Duration.ZERO);
        assertThat(await(stream.describe()).compaction()).isNull();
        assertThatFailureOf(stream.requestCompaction()).isInstanceOf(StreamException.Invalid.class);

        await(stream.configure(config -> config.withCompaction(policy)));

        assertThat(await(stream.describe()).config().compaction()).isEqualTo(policy);
    }

    @Test
    void rejectsOnlyTheAppendsWithoutKey() {
        await(namespace.create(name, COMPACTED));
        try (LogWriter blocking = daybook.openWriter(name)) {
            StreamWriter writer = blocking.async();
            List<CompletableFuture<AppendResult>> results = IntStream.range(0, 400)
                    .mapToObj(i -> writer.append(i % 100 == 50 ? LogRecord.of("value") : keyed("key-" + i)))
                    .toList();

            long offset = 0;
            for (int i = 0; i < results.size(); i++) {
                if (i % 100 == 50) {
                    assertThatFailureOf(results.get(i))
                            .isInstanceOf(StreamException.Invalid.class)
                            .hasMessageContaining("needs a key");
                } else {
                    assertThat(await(results.get(i)).firstOffset()).isEqualTo(offset++);
                }
            }
        }
    }
}
