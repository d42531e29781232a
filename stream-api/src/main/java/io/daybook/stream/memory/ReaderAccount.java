package io.daybook.stream.memory;

/** The memory of one reader: its buffers, and the records of its last read. Confined to the reader's loop. */
public final class ReaderAccount {
    // Lets every reader make progress, however many there are.
    private static final long ALLOWANCE_MIN = 16 << 10;

    private final ClientMemory memory;
    private long bytes;

    ReaderAccount(ClientMemory memory) {
        this.memory = memory;
    }

    /** Returns how much this reader may hold now. */
    public long allowance() {
        return Math.max(ALLOWANCE_MIN, (memory.freeForReaders() + bytes) / 2);
    }

    /** Returns how much of its allowance the reader may use for decoded records that it has not returned yet. */
    public long decodedBytesMax() {
        return allowance() / 2;
    }

    /** Returns the limit for the result of one read, which the application holds until its next read. */
    public long pageBytesMax() {
        return allowance() / 4;
    }

    /** Sets what the reader holds. */
    public void set(long held) {
        long delta = held - bytes;
        bytes = held;
        if (delta != 0) {
            memory.addReaderBytes(delta);
        }
    }
}
