package io.daybook.tutorials.copy;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.WriterOptions;
import java.util.List;

/** Copies a stream with a copier that crashes repeatedly. Each record is nevertheless copied exactly once. */
public final class ExactlyOnceCopy {
    private static final long COPIER = ProducerSequence.idOf("copier");

    private ExactlyOnceCopy() {}

    public static void main(String... args) {
        try (Daybook daybook = Daybook.connect(args[0])) {
            daybook.createIfMissing("orders");
            daybook.createIfMissing("orders-copy");
            try (LogWriter orders = daybook.openWriter("orders", WriterOptions.ORDERED)) {
                for (int i = 0; i < 100; i++) {
                    orders.append("order " + i);
                }
            }

            int runs = 1;
            while (!copy(daybook, 35)) {
                runs++;
            }

            try (LogReader copy = daybook.openReader("orders-copy")) {
                long count = 0;
                for (ReadRecord record : copy.toTail()) {
                    count += record.text().equals("order " + record.offset()) ? 1 : 0;
                }
                System.out.println("%d orders were copied in %d runs, each once and in order".formatted(count, runs));
            }
        }
    }

    /**
     * Copies up to {@code limit} records and returns without a final commit, as a crash would. Returns true at the
     * tail.
     */
    private static boolean copy(Daybook daybook, int limit) {
        try (LogReader orders = daybook.openReader("orders", "copier");
                LogWriter copy = daybook.openWriter("orders-copy", WriterOptions.ORDERED)) {
            int copied = 0;
            for (ReadRecord order : orders.toTail()) {
                if (copied++ == limit) {
                    return false;
                }
                // Records after the last commit are delivered again. They get the same sequence number as before,
                // so the target stream does not store them twice.
                copy.append(
                        List.of(order.content()),
                        AppendOptions.DEFAULT.withProducer(new ProducerSequence(COPIER, 0, order.offset())));
                if (copied == 30) {
                    orders.commit();
                }
            }
            return true;
        }
    }
}
