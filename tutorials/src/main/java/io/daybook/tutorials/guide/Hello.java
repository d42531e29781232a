package io.daybook.tutorials.guide;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.WriterOptions;

/** Appends a record and prints the stream. */
public class Hello {
    public static void main(String... args) {
        String uri = args.length > 0 ? args[0] : "zk+hierarchical://127.0.0.1:2181/ledgers";
        try (Daybook daybook = Daybook.connect(uri)) {
            daybook.createIfMissing("hello");
            try (LogWriter writer = daybook.openWriter("hello", WriterOptions.ORDERED)) {
                writer.append("Hello, world");
            }
            try (LogReader reader = daybook.openReader("hello")) {
                reader.toTail().forEach(record -> System.out.println(record.text()));
            }
        }
    }
}
