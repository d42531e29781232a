package io.daybook.tutorials.table;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.WriterOptions;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Rebuilds a key-value table from its changes, before and after compaction. */
public final class CompactedTable {
    private CompactedTable() {}

    public static void main(String... args) {
        try (Daybook daybook = Daybook.connect(args[0])) {
            // region write
            daybook.create("prices", StreamConfig.DEFAULT.withCompaction(CompactionPolicy.ON));
            try (LogWriter writer = daybook.openWriter("prices", WriterOptions.ORDERED)) {
                String[] fruits = {"apple", "pear", "plum"};
                for (int price = 0; price < 999; price++) {
                    byte[] key = fruits[price % 3].getBytes(UTF_8);
                    writer.appendAsync(LogRecord.of(Integer.toString(price)).withKey(key));
                }
                writer.append(LogRecord.tombstone("pear".getBytes(UTF_8)));
                writer.barrier();
                // The writer's segment is still open, so nothing is compacted yet.
                rebuild(daybook);
            }
            awaitCompaction(daybook);
            rebuild(daybook);
            // endregion
        }
    }

    // region rebuild
    private static void rebuild(Daybook daybook) {
        Map<String, String> table = new TreeMap<>();
        int records = 0;
        ReaderOptions acceptHoles = ReaderOptions.skipping(Gap.Reason.REMOVED);
        try (LogReader reader = daybook.openReader("prices", StartPosition.head(), acceptHoles)) {
            for (ReadRecord record : reader.toTail()) {
                String key = new String(requireNonNull(record.content().key()), UTF_8);
                if (record.content().value() == null) {
                    table.remove(key);
                } else {
                    table.put(key, record.text());
                }
                records++;
            }
        }
        System.out.println(table + " from " + records + " records");
    }
    // endregion

    /** Polls until a janitor has compacted the stream. An application does not need to wait for that. */
    private static void awaitCompaction(Daybook daybook) {
        System.out.println("waiting for a janitor");
        StreamInfo info;
        do {
            new CompletableFuture<Boolean>()
                    .completeOnTimeout(true, 200, TimeUnit.MILLISECONDS)
                    .join();
            info = daybook.describe("prices");
        } while (requireNonNull(info.compaction()).cleanOffset() < info.tail());
    }
}
