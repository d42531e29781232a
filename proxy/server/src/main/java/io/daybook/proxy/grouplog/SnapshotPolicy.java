package io.daybook.proxy.grouplog;

/**
 * When and how the owner of a group stream writes a snapshot.
 *
 * @param logBytesMin the size up to which a stream gets no snapshot
 * @param chunkBytes the size of the appends in which a snapshot is written
 */
public record SnapshotPolicy(long logBytesMin, int chunkBytes) {
    public static final SnapshotPolicy DEFAULT = new SnapshotPolicy(16 << 20, 256 << 10);

    // Limits the snapshots to a third of the bytes that commits write.
    private static final int LOG_TO_STATE_RATIO = 4;

    boolean isDue(long logBytes, long stateBytes) {
        return logBytes > logBytesMin && logBytes > LOG_TO_STATE_RATIO * stateBytes;
    }
}
