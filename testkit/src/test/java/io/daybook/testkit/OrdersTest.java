package io.daybook.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.WriterOptions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

@DaybookTest(bookies = 4)
class OrdersTest {

    @Test
    void ordersSurviveTheCrashOfABookie(Daybook daybook, TestCluster cluster) {
        daybook.createIfMissing("orders");
        try (LogWriter writer = daybook.openWriter("orders", WriterOptions.ORDERED)) {
            writer.append("one");
            cluster.bookie(0).crash();
            writer.append("two");
        }

        List<String> orders = new ArrayList<>();
        try (LogReader reader = daybook.openReader("orders")) {
            reader.toTail().forEach(order -> orders.add(order.text()));
        }
        assertEquals(List.of("one", "two"), orders);
    }
}
