package io.daybook.tutorials.guide;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.stream.ReadRecord;

/** Prints the records of the stream "payments", and resumes after its last commit when it is restarted. */
public class PaymentConsumer {
    public static void main(String... args) {
        String uri = args.length > 0 ? args[0] : "zk+hierarchical://127.0.0.1:2181/ledgers";
        try (Daybook daybook = Daybook.connect(uri)) {
            daybook.createIfMissing("payments");
            // "billing" is the name of the cursor.
            try (LogReader reader = daybook.openReader("payments", "billing")) {
                // The loop waits for new records. To stop at the current end, iterate over reader.toTail().
                for (ReadRecord payment : reader) {
                    System.out.println(payment.offset() + ": " + payment.text());
                    reader.commit();
                }
            }
        }
    }
}
