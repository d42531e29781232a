package io.daybook.tutorials.first;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.AppendResult;
import io.daybook.stream.WriterOptions;
import java.util.List;

/** Creates a stream, appends three records and reads them. */
public final class FirstStream {
    private FirstStream() {}

    public static void main(String... args) {
        try (Daybook daybook = Daybook.connect(args[0])) {
            daybook.createIfMissing("greetings");

            try (LogWriter writer = daybook.openWriter("greetings", WriterOptions.ORDERED)) {
                for (String text : List.of("hello", "and", "goodbye")) {
                    // Returns when two of the three bookies have the record on disk.
                    AppendResult result = writer.append(text);
                    System.out.println("stored '%s' at offset %d".formatted(text, result.firstOffset()));
                }
            }

            try (LogReader reader = daybook.openReader("greetings")) {
                reader.toTail().forEach(record -> System.out.println(record.offset() + ": " + record.text()));
            }
        }
    }
}
