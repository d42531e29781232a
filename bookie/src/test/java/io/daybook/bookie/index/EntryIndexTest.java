package io.daybook.bookie.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.bookie.StoredLedger;
import io.daybook.bookie.entrylog.EntryIds;
import io.daybook.bookie.entrylog.EntryRun;
import io.daybook.bookie.entrylog.FileContents;
import io.daybook.bookie.entrylog.LedgerNote;
import io.netty.buffer.ByteBufUtil;
import java.util.List;
import org.junit.jupiter.api.Test;

final class EntryIndexTest {

    /** The worked example of docs/internals/formats/index.md. */
    @Test
    void writesTheRowsOfTheWorkedExample() {
        HeapRows rows = new HeapRows();
        LedgerNote note = LedgerNote.of(7, new StoredLedger(new byte[] {9}, true, false, null, -1, -1))
                .withIds(2, 1);
        EntryRun run = new EntryRun(7, EntryIds.of(new long[] {0, 2}, 2), 5, 0, 128, 79, 42);

        new EntryIndex(rows).publish(new FileContents(5, true, List.of(note), List.of(run)));

        StringBuilder all = new StringBuilder();
        Rows.Cursor cursor = rows.cursor();
        for (cursor.seek(new byte[0]); cursor.valid(); cursor.next()) {
            all.append(ByteBufUtil.hexDump(cursor.key()))
                    .append(' ')
                    .append(ByteBufUtil.hexDump(cursor.value()))
                    .append('\n');
        }
        assertThat(all.toString())
                .isEqualTo("460000000000000005 012a2a\n"
                        + "4c0000000000000007 160109000000000000000200000000000000010500\n"
                        + "52000000000000000700000000000000000000000000000005 000080014f2a000501\n");
    }
}
