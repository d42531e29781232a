import io.daybook.namespace.Daybook;
import io.daybook.stream.Gap;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamReader;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;

/**
 * Runs on the jars of an earlier release. Opens readers of the stream "table" through each URI in the arguments, and
 * waits for a line of input. Then prints how those readers, and new ones, end.
 */
public final class EarlierReaders {
    private static final ReaderOptions SKIPPING = ReaderOptions.skipping(Gap.Reason.values());

    public static void main(String[] uris) throws Exception {
        Map<String, Runnable> attempts = new LinkedHashMap<>();
        for (String uri : uris) {
            Daybook daybook = Daybook.connect(uri);
            for (ReaderOptions options : List.of(ReaderOptions.DEFAULT, SKIPPING)) {
                StreamReader open = daybook.openReader("table", StartPosition.head(), options).async();
                readUpTo(open, 1);
                String label = uri + " " + options;
                attempts.put("open " + label, () -> readUpTo(open, Long.MAX_VALUE));
                attempts.put("new " + label, () -> daybook.openReader("table", StartPosition.head(), options).next());
            }
        }
        System.out.println("ready to read");
        System.in.read();
        attempts.forEach((label, attempt) -> {
            try {
                attempt.run();
                System.out.println(label + ": not refused");
            } catch (RuntimeException e) {
                System.out.println(label + ": " + (e instanceof CompletionException ? e.getCause() : e));
            }
        });
        System.exit(0);
    }

    /** Checks that the offsets are consecutive, and that each value begins with its offset. */
    private static void readUpTo(StreamReader reader, long end) {
        long expected = reader.offset();
        while (expected < end) {
            Records records = reader.next(1, 1 << 20, Duration.ofMinutes(1)).join();
            if (records.isEmpty() || !records.gaps().isEmpty()) {
                throw new IllegalStateException("no record at offset " + expected + ", gaps " + records.gaps());
            }
            for (ReadRecord record : records) {
                if (record.offset() != expected || ByteBuffer.wrap(record.value()).getLong() != expected) {
                    throw new IllegalStateException("wrong record at offset " + expected);
                }
                expected++;
            }
        }
    }
}
