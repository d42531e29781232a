package io.daybook.tutorials.snapshot;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StartPosition;
import io.daybook.stream.WriterOptions;
import java.nio.ByteBuffer;

/** A state machine that starts from its last snapshot instead of from the beginning of its log. */
public final class Snapshots {
    /** The size of the state. A snapshot of it is one record of 400 KB. */
    private static final int CELLS = 50_000;

    private long[] state = new long[CELLS];

    /** The offset of the first change that has not been applied to the state. */
    private long nextOffset;

    private int replayed;

    private Snapshots() {}

    public static void main(String... args) {
        try (Daybook daybook = Daybook.connect(args[0])) {
            daybook.createIfMissing("changes");
            daybook.createIfMissing("snapshots");
            Snapshots machine = new Snapshots();
            try (LogWriter changes = daybook.openWriter("changes", WriterOptions.ORDERED);
                    LogWriter snapshots = daybook.openWriter("snapshots", WriterOptions.ORDERED)) {
                for (int i = 0; i < 1_000; i++) {
                    changes.append(Integer.toString(i * 37 % CELLS));
                    if (i == 900) {
                        machine.replay(daybook);
                        snapshots.append(machine.snapshot());
                        // The changes that the snapshot contains are no longer needed.
                        daybook.truncate("changes", StartPosition.offset(machine.nextOffset));
                    }
                }
            }

            Snapshots restarted = new Snapshots();
            restarted.load(daybook);
            restarted.replay(daybook);
            System.out.println("started from a snapshot up to offset %d and %d changes: all 1,000 changes are there"
                    .formatted(restarted.nextOffset - restarted.replayed, restarted.replayed));
        }
    }

    private void replay(Daybook daybook) {
        try (LogReader changes = daybook.openReader("changes", StartPosition.offset(nextOffset))) {
            for (ReadRecord change : changes.toTail()) {
                state[Integer.parseInt(change.text())]++;
                nextOffset = change.offset() + 1;
                replayed++;
            }
        }
    }

    private byte[] snapshot() {
        ByteBuffer bytes = ByteBuffer.allocate(8 * (CELLS + 1)).putLong(nextOffset);
        bytes.asLongBuffer().put(state);
        return bytes.array();
    }

    private void load(Daybook daybook) {
        try (LogReader snapshots = daybook.openReader("snapshots", StartPosition.last(1))) {
            ByteBuffer bytes = ByteBuffer.wrap(snapshots.iterator().next().value());
            nextOffset = bytes.getLong();
            bytes.asLongBuffer().get(state);
        }
    }
}
