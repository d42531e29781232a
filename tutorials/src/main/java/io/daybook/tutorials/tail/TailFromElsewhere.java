package io.daybook.tutorials.tail;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.WriterOptions;
import io.daybook.tutorials.AnotherProcess;
import java.io.IOException;

/** Appends to a stream in one process, and follows the stream in another. */
public final class TailFromElsewhere {
    private TailFromElsewhere() {}

    /** The second process, which prints each record as it arrives. */
    static final class Follower {
        public static void main(String... args) {
            try (Daybook daybook = Daybook.connect(args[0]);
                    LogReader reader = daybook.openReader("news")) {
                // Waits at the tail for new records, until the stream is sealed.
                for (ReadRecord record : reader) {
                    System.out.println("read " + record.text());
                }
            }
        }
    }

    public static void main(String... args) throws IOException {
        try (Daybook daybook = Daybook.connect(args[0])) {
            daybook.createIfMissing("news");
            Process follower = AnotherProcess.start(Follower.class, args[0]);

            try (LogWriter writer = daybook.openWriter("news", WriterOptions.ORDERED)) {
                for (int i = 1; i <= 5; i++) {
                    writer.append("item " + i);
                    System.out.println("appended item " + i);
                }
            }
            // Sealing the stream ends the loop of the follower.
            daybook.seal("news");

            follower.getInputStream().transferTo(System.out);
        }
    }
}
