package io.daybook.replica;

import io.daybook.stream.ReadRecord;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Converts between the state of a {@link StateMachine} and the parts of a snapshot, each of which fits into a record. */
final class SnapshotBytes extends OutputStream {
    private final List<byte[]> parts = new ArrayList<>();
    private final ByteArrayOutputStream current = new ByteArrayOutputStream();
    private final int partBytes;

    private SnapshotBytes(int partBytes) {
        this.partBytes = partBytes;
    }

    static List<byte[]> capture(StateMachine<?> machine, int partBytes) throws IOException {
        SnapshotBytes out = new SnapshotBytes(partBytes);
        machine.writeSnapshot(new DataOutputStream(out));
        out.parts.add(out.current.toByteArray());
        return out.parts;
    }

    static void restore(StateMachine<?> machine, List<ReadRecord> parts) throws IOException {
        machine.readSnapshot(new DataInputStream(new SequenceInputStream(Collections.enumeration(parts.stream()
                .map(part -> new ByteArrayInputStream(part.value()))
                .toList()))));
    }

    @Override
    public void write(int value) {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int count) {
        for (int done = 0; done < count; ) {
            if (current.size() == partBytes) {
                parts.add(current.toByteArray());
                current.reset();
            }
            int length = Math.min(count - done, partBytes - current.size());
            current.write(bytes, offset + done, length);
            done += length;
        }
    }
}
