package io.daybook.admin.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.BookieId;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

final class SpareCapacityTest {
    private static final byte[] STATUS = """
            {"id": "b1", "state": "WRITABLE", "directories": [
              {"path": "/journal", "data": false, "freeBytes": 900, "totalBytes": 1000},
              {"path": "/disk1/a", "data": true, "freeBytes": 500, "totalBytes": 1000},
              {"path": "/disk1/b", "data": true, "freeBytes": 500, "totalBytes": 1000},
              {"path": "/full", "data": true, "freeBytes": 50, "totalBytes": 1000},
              {"path": "/failed", "data": true, "failed": true, "freeBytes": 700, "totalBytes": 1000},
              {"path": "/unreadable", "data": true, "problem": "I/O error"}]}
            """.getBytes(StandardCharsets.UTF_8);

    @Test
    void countsEachWorkingDataDiskOnceAndKeepsATenthFree() {
        assertThat(SpareCapacity.parse(new BookieId("b1"), STATUS)).hasValue(400);
    }

    @Test
    void ignoresTheResponseOfAnotherBookie() {
        assertThat(SpareCapacity.parse(new BookieId("b2"), STATUS)).isEmpty();
    }
}
