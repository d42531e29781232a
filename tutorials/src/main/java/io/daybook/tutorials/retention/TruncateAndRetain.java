package io.daybook.tutorials.retention;

import io.daybook.base.config.DataSize;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.Codec;
import io.daybook.stream.Retention;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.WriterOptions;
import java.time.Duration;

/** Deletes old records, first by truncating the stream and then with a retention policy. */
public final class TruncateAndRetain {
    private TruncateAndRetain() {}

    public static void main(String... args) {
        try (Daybook daybook = Daybook.connect(args[0])) {
            // Disk space is freed in whole segments, so this example uses small ones.
            daybook.create(
                    "events",
                    StreamConfig.DEFAULT
                            .withSegmentSizeMax(DataSize.kibibytes(64))
                            .withCodec(Codec.NONE));
            try (LogWriter writer = daybook.openWriter("events", WriterOptions.ORDERED)) {
                for (int i = 0; i < 100; i++) {
                    writer.append(new byte[4_000]);
                }
            }
            print("written", daybook.describe("events"));

            print("truncated", daybook.truncate("events", StartPosition.offset(60)));
            try (LogReader reader = daybook.openReader("events", StartPosition.offset(0))) {
                System.out.println("unexpectedly read " + reader.next());
            } catch (StreamException.OffsetTruncated expected) {
                System.out.println(expected.getMessage());
            }

            // From now on, a janitor truncates the stream automatically.
            Retention week = Retention.of(Duration.ofDays(7)).withSizeMax(DataSize.gibibytes(10));
            daybook.configure("events", config -> config.withRetention(week));
        }
    }

    private static void print(String label, StreamInfo info) {
        System.out.println("%s: offsets %d to %d in %d segments"
                .formatted(label, info.head(), info.tail(), info.segments().size()));
    }
}
