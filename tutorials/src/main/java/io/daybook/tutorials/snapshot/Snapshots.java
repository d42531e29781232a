package io.daybook.tutorials.snapshot;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StartPosition;
import io.daybook.stream.WriterOptions;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;

/** A state machine that starts from its last snapshot instead of from the beginning of its log. */
public final class Snapshots {
    /** The size of the state. A snapshot of it has 8 MB, which is more than one append can hold. */
    private static final int CELLS = 1_000_000;

    private final long[] state = new long[CELLS];

    /** The offset of the first change that has not been applied to the state. */
    private long nextOffset;

    private int replayed;

    private Snapshots() {}

    public static void main(String... args) throws IOException {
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
                        machine.save(daybook, snapshots);
                        // The changes that the snapshot contains are no longer needed.
                        changes.truncate(machine.nextOffset);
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

    private void save(Daybook daybook, LogWriter snapshots) throws IOException {
        long start = snapshots.barrier();
        try (DataOutputStream out = new DataOutputStream(snapshots.outputStream())) {
            out.writeLong(nextOffset);
            for (long cell : state) {
                out.writeLong(cell);
            }
        }
        // The snapshot counts only now that it is complete. Earlier ones are then no longer needed.
        daybook.configure("snapshots", config -> config.withProperty("latest", Long.toString(start)));
        snapshots.truncate(start);
    }

    private void load(Daybook daybook) throws IOException {
        long start = Long.parseLong(
                daybook.describe("snapshots").config().properties().get("latest"));
        try (LogReader snapshots = daybook.openReader("snapshots", StartPosition.offset(start));
                DataInputStream in = new DataInputStream(snapshots.inputStream())) {
            nextOffset = in.readLong();
            for (int i = 0; i < CELLS; i++) {
                state[i] = in.readLong();
            }
        }
    }
}
