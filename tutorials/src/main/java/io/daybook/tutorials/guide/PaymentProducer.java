package io.daybook.tutorials.guide;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.AppendResult;
import io.daybook.stream.WriterOptions;
import java.util.concurrent.CompletableFuture;

/** Appends records to the stream "payments". */
public class PaymentProducer {
    public static void main(String... args) {
        String uri = args.length > 0 ? args[0] : "zk+hierarchical://127.0.0.1:2181/ledgers";
        try (Daybook daybook = Daybook.connect(uri)) {
            daybook.createIfMissing("payments");
            try (LogWriter writer = daybook.openWriter("payments", WriterOptions.ORDERED)) {
                // append returns when the record is durable.
                AppendResult first = writer.append("payment 0");
                System.out.println("stored at offset " + first.firstOffset());

                // appendAsync does not wait, so that many records share one write.
                CompletableFuture<AppendResult> last = writer.appendAsync("payment 1");
                for (int i = 2; i <= 1_000; i++) {
                    last = writer.appendAsync("payment " + i);
                }
                // The writer is ordered: if the last append succeeds, all earlier ones have succeeded.
                System.out.println("stored up to offset " + last.join().lastOffset());
            }
        }
    }
}
