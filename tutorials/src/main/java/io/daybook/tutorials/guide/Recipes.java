package io.daybook.tutorials.guide;

import io.daybook.base.config.DataSize;
import io.daybook.ledger.Replication;
import io.daybook.namespace.ConsumerOptions;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.Retention;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.WriterOptions;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Runs the code fragments of the manual. Each fragment is a region that a page includes. */
public final class Recipes {
    private Recipes() {}

    public static void main(String... args) {
        String uri = args[0];
        // region settings
        Daybook daybook = Daybook.connect(uri, Map.of("client.namespace", "staging", "client.stream.linger", "5ms"));
        // endregion
        try (daybook) {
            create(daybook);
            // The second import finds that all of its records are stored.
            importInvoices(daybook);
            importInvoices(daybook);
            read(daybook);
            appendConditionally(daybook);
            consumeWithAutoCommit(daybook);
            appendWithKey(daybook);
        }
    }

    private static void create(Daybook daybook) {
        // region create
        StreamConfig config = StreamConfig.DEFAULT
                .withReplication(new Replication(3, 3, 2))
                .withRetention(Retention.of(Duration.ofDays(7)).withSizeMax(DataSize.gibibytes(10)));
        daybook.createIfMissing("invoices", config);
        // endregion
    }

    private static void importInvoices(Daybook daybook) {
        List<String> lines = List.of("invoice 0", "invoice 1", "invoice 2");
        try (LogWriter writer = daybook.openWriter("invoices", WriterOptions.ORDERED)) {
            // region idempotent
            long producer = ProducerSequence.idOf("invoice import");
            for (long next = writer.lastSequence(producer) + 1; next < lines.size(); next++) {
                AppendOptions numbered = AppendOptions.DEFAULT.withProducer(new ProducerSequence(producer, 0, next));
                writer.append(List.of(LogRecord.of(lines.get((int) next))), numbered);
            }
            // endregion
        }
    }

    private static void read(Daybook daybook) {
        // region read
        try (LogReader reader = daybook.openReader("invoices", StartPosition.last(10))) {
            for (ReadRecord invoice : reader.toTail()) {
                System.out.println(invoice.text());
            }
        }
        // endregion
    }

    private static void appendConditionally(Daybook daybook) {
        // region errors
        try (LogWriter writer = daybook.openWriter("invoices", WriterOptions.ORDERED)) {
            writer.append(List.of(LogRecord.of("first invoice")), AppendOptions.DEFAULT.withExpectedOffset(0));
        } catch (StreamException.ConditionFailed conflict) {
            System.out.println("another writer was first; the tail is " + conflict.actual());
        }
        // endregion
    }

    private static void consumeWithAutoCommit(Daybook daybook) {
        // region auto-commit
        ConsumerOptions options = ConsumerOptions.DEFAULT.withAutoCommit(true);
        try (LogReader reader = daybook.openReader("invoices", "billing", options)) {
            for (ReadRecord invoice : reader.toTail()) {
                System.out.println(invoice.text());
            }
        }
        // endregion
    }

    private static void appendWithKey(Daybook daybook) {
        try (LogWriter writer = daybook.openWriter("invoices", WriterOptions.ORDERED)) {
            // region record
            writer.append(LogRecord.of("{\"amount\": 42}")
                    .withKey("customer-7".getBytes(StandardCharsets.UTF_8))
                    .withHeader(RecordHeader.of("content-type", "application/json")));
            // endregion
        }
    }
}
