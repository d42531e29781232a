package io.daybook.packaging;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.Codec;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StreamConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;

/**
 * A sample application that writes and reads records at a given URI. Tests load it in a class loader that has only the
 * jars under test.
 */
public final class Application implements Function<String, List<String>> {
    /** Long enough to be compressed. */
    static final String VALUE = "hello ".repeat(10_000);

    /** Returns the values that were read: one for each codec. */
    @Override
    public List<String> apply(String uri) {
        List<String> values = new ArrayList<>();
        try (Daybook daybook = Daybook.connect(uri)) {
            for (Codec codec : Codec.values()) {
                String stream = UUID.randomUUID().toString();
                daybook.create(stream, StreamConfig.DEFAULT.withCodec(codec));
                try (LogWriter writer = daybook.openWriter(stream)) {
                    writer.append(VALUE);
                }
                try (LogReader reader = daybook.openReader(stream, "consumer")) {
                    for (ReadRecord record : reader.toTail()) {
                        values.add(record.text());
                        reader.commit();
                    }
                }
            }
        }
        return values;
    }
}
