package io.daybook.bookie.journal;

/**
 * Decides whether a journal is under bulk load, so that writing its entries only once is worth a slower sync.
 *
 * <p>The detector examines consecutive windows of written bytes. A window counts as bulk load if all of these hold:
 *
 * <ul>
 *   <li>It filled within a second. At lower rates, the disk has time to write everything twice. Under bulk load
 *       the limit is two seconds, so that a rate near the threshold does not change the result continually.
 *   <li>Most of its bytes are in long extents of single ledgers. Scattered entries must be sorted by a flush.
 *   <li>Appends were often waiting when a group finished. A lone writer that waits for each append is limited by the
 *       duration of a sync, not by the disk's bandwidth.
 * </ul>
 *
 * <p>Thread safety: confined to the journal loop.
 */
final class BulkLoadDetector {
    private static final long WINDOW_BYTES_MAX = 8 << 20;
    private static final long WINDOW_NANOS_MAX = 1_000_000_000;
    private static final long BULK_WINDOW_NANOS_MAX = 2 * WINDOW_NANOS_MAX;
    private static final int BULK_PERCENT_MIN = 75;
    private static final int BACKLOG_PERCENT_MIN = 10;

    // The numbers of consecutive windows that change the result. Each change costs several syncs.
    private static final int WINDOWS_TO_ENTER = 2;
    private static final int WINDOWS_TO_LEAVE = 4;

    private final long windowBytes;

    private boolean bulk;
    // The number of consecutive windows that have contradicted the current result.
    private int contraryWindows;

    private long windowStartNanos;
    private long bytes;
    private long bulkBytes;
    private long groups;
    private long groupsWithBacklog;

    /** Creates a detector for a journal whose files have up to {@code fileBytesMax} bytes. */
    BulkLoadDetector(long fileBytesMax, long nowNanos) {
        this.windowBytes = Math.min(WINDOW_BYTES_MAX, fileBytesMax / 8);
        this.windowStartNanos = nowNanos;
    }

    boolean isBulkLoad() {
        return bulk;
    }

    /**
     * Accounts for a group that has become durable.
     *
     * @param groupBytes the size of the group, including its padding
     * @param groupBulkBytes the number of those bytes that are in long extents
     * @param backlog whether more appends are waiting
     */
    void onGroup(int groupBytes, int groupBulkBytes, boolean backlog, long nowNanos) {
        if (nowNanos - windowStartNanos > (bulk ? BULK_WINDOW_NANOS_MAX : WINDOW_NANOS_MAX)) {
            reset(nowNanos);
        }
        bytes += groupBytes;
        bulkBytes += groupBulkBytes;
        groups++;
        groupsWithBacklog += backlog ? 1 : 0;
        if (bytes >= windowBytes) {
            boolean bulkWindow = 100 * bulkBytes >= BULK_PERCENT_MIN * bytes
                    && 100 * groupsWithBacklog >= BACKLOG_PERCENT_MIN * groups;
            contraryWindows = bulkWindow == bulk ? 0 : contraryWindows + 1;
            if (contraryWindows == (bulk ? WINDOWS_TO_LEAVE : WINDOWS_TO_ENTER)) {
                bulk = bulkWindow;
                contraryWindows = 0;
            }
            startWindow(nowNanos);
        }
    }

    /** Forgets the load so far. */
    void reset(long nowNanos) {
        bulk = false;
        contraryWindows = 0;
        startWindow(nowNanos);
    }

    private void startWindow(long nowNanos) {
        windowStartNanos = nowNanos;
        bytes = 0;
        bulkBytes = 0;
        groups = 0;
        groupsWithBacklog = 0;
    }
}
