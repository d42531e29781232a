package io.daybook.tutorials.consumer;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.WriterOptions;

/** Consumes a stream with a cursor, stops halfway, and resumes after the last commit. */
public final class ResumingConsumer {
    private ResumingConsumer() {}

    public static void main(String... args) {
        try (Daybook daybook = Daybook.connect(args[0])) {
            daybook.createIfMissing("tasks");
            try (LogWriter writer = daybook.openWriter("tasks", WriterOptions.ORDERED)) {
                for (int i = 0; i < 5; i++) {
                    writer.append("task " + i);
                }
            }

            // "worker" is the name of the cursor. A new cursor starts at the oldest record.
            try (LogReader reader = daybook.openReader("tasks", "worker")) {
                for (ReadRecord task : reader.toTail()) {
                    System.out.println("run 1: " + task.text());
                    if (task.offset() == 2) {
                        // Stop after processing this task and before committing it, as a crash could.
                        break;
                    }
                    reader.commit();
                }
            }

            try (LogReader reader = daybook.openReader("tasks", "worker")) {
                for (ReadRecord task : reader.toTail()) {
                    System.out.println("run 2: " + task.text());
                    reader.commit();
                }
            }
            System.out.println(
                    "committed offset: " + daybook.cursors("tasks").get(0).offset());
        }
    }
}
