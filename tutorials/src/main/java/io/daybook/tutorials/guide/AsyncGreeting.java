package io.daybook.tutorials.guide;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.Namespace;
import io.daybook.stream.LogRecord;
import io.daybook.stream.WriterOptions;
import java.util.concurrent.CompletableFuture;

/** Appends a record and consumes it, using only futures. */
public class AsyncGreeting {
    public static void main(String... args) {
        String uri = args.length > 0 ? args[0] : "zk+hierarchical://127.0.0.1:2181/ledgers";
        try (Namespace namespace = Daybook.connectAsync(uri).join()) {
            namespace
                    .createIfMissing("messages")
                    .thenCompose(created -> produce(namespace))
                    .thenCompose(produced -> consume(namespace))
                    .join();
        }
    }

    private static CompletableFuture<Void> produce(Namespace namespace) {
        return namespace
                .openWriter("messages", WriterOptions.ORDERED)
                .thenCompose(writer -> writer.append(LogRecord.of("hello")).thenCompose(stored -> writer.close()));
    }

    private static CompletableFuture<Void> consume(Namespace namespace) {
        return namespace
                .openReader("messages", "printer")
                .thenCompose(reader -> reader.next()
                        // Printing can block, so it must not run on the I/O thread.
                        .thenAcceptAsync(
                                records -> records.forEach(r -> System.out.println(r.offset() + ": " + r.text())))
                        .thenCompose(printed -> reader.commit())
                        .thenCompose(committed -> reader.release()));
    }
}
