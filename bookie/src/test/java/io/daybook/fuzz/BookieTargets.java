package io.daybook.fuzz;

import io.daybook.bookie.BookieException;
import io.daybook.bookie.entrylog.EntryLogTargets;
import io.daybook.bookie.index.IndexTargets;
import io.daybook.bookie.journal.JournalTargets;
import io.daybook.bookie.ledger.KeyRecord;
import io.daybook.ledger.DigestType;
import java.util.ArrayList;
import java.util.List;

/** The fuzz targets of the bookie module. */
public final class BookieTargets implements Targets {

    @Override
    public List<Target> all() {
        List<Target> all = new ArrayList<>(JournalTargets.all());
        all.addAll(EntryLogTargets.all());
        all.addAll(IndexTargets.all());
        all.add(Target.of(
                "key-record",
                BookieTargets::keyRecord,
                BookieException.Damaged.class,
                List.of(KeyRecord.of(7, new byte[20], DigestType.HMAC).encoded())));
        return all;
    }

    private static void keyRecord(byte[] input) {
        KeyRecord read = KeyRecord.decode(7, input);
        if (!KeyRecord.decode(7, read.encoded()).equals(read)) {
            throw new AssertionError("a key record changed in an encode and decode round trip");
        }
    }
}
