package io.daybook.tutorials.time;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StartPosition;
import io.daybook.stream.WriterOptions;
import java.time.Instant;

/** Starts a reader at a point in time. */
public final class TimeTravel {
    private TimeTravel() {}

    public static void main(String... args) {
        try (Daybook daybook = Daybook.connect(args[0])) {
            daybook.createIfMissing("temperatures");
            Instant moment = Instant.MAX;
            try (LogWriter writer = daybook.openWriter("temperatures", WriterOptions.ORDERED)) {
                for (int i = 0; i < 300; i++) {
                    long time =
                            writer.append("%d degrees".formatted(15 + i % 10)).timestamp();
                    moment = i == 200 ? Instant.ofEpochMilli(time) : moment;
                }
            }

            try (LogReader reader = daybook.openReader("temperatures", StartPosition.time(moment))) {
                // The first record that was appended at or after that time.
                ReadRecord first = reader.iterator().next();
                System.out.println("at %s it was %s, at offset %d"
                        .formatted(Instant.ofEpochMilli(first.timestamp()), first.text(), first.offset()));
            }
        }
    }
}
