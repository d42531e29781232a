import io.daybook.benchmarks.load.LoadLog;
import io.daybook.benchmarks.load.Payloads;
import io.daybook.benchmarks.load.RecordSink;
import io.daybook.benchmarks.peer.PeerTarget;
import io.daybook.benchmarks.peer.PeerTask;
import io.daybook.ledger.Replication;
import java.lang.reflect.Method;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.client.api.LedgerEntries;
import org.apache.bookkeeper.conf.ClientConfiguration;

/** Writes ledgers with BookKeeper's client. A closed loop appends on the client's own threads, as it does in Daybook. */
public final class BookKeeperAdapter extends PeerTarget {
    private static final BookKeeper.DigestType DIGEST = BookKeeper.DigestType.CRC32C;
    private static final byte[] PASSWORD = new byte[0];
    private static final int RANGES_MAX = 4;
    private static final int RANGE_ENTRIES_MAX = 100;
    // A reader that catches up with batch reads has as much in flight as Daybook's.
    private static final int BATCHES_MAX = 8;
    private static final int BATCH_ENTRIES_MAX = 1000;
    private static final int RANGE_BYTES_MAX = 1 << 20;

    private final BookKeeper client;
    private final Replication replication;
    // Null if entries are read one by one.
    private final Method batchRead;

    public BookKeeperAdapter(PeerTask task) throws Exception {
        super(task);
        ClientConfiguration configuration = new ClientConfiguration();
        configuration.setMetadataServiceUri(task.address());
        task.settings().forEach(configuration::setProperty);
        client = new BookKeeper(configuration);
        replication = task.replication();
        batchRead = task.backlog() != null && configuration.getUseV2WireProtocol() ? findBatchRead() : null;
    }

    /** Returns the method for batch reads, or null in a release before 4.17. They need wire protocol v2. */
    private static Method findBatchRead() {
        try {
            return LedgerHandle.class.getMethod("batchReadAsync", long.class, int.class, long.class);
        } catch (NoSuchMethodException olderRelease) {
            return null;
        }
    }

    @SuppressWarnings("unchecked")
    private CompletableFuture<LedgerEntries> readRange(LedgerHandle ledger, long first, long last) throws Exception {
        if (batchRead == null) {
            return ledger.readAsync(first, last);
        }
        // The size limit leaves a margin for the headers, so that a batch has the whole range.
        return (CompletableFuture<LedgerEntries>)
                batchRead.invoke(ledger, first, (int) (last - first + 1), 2L * RANGE_BYTES_MAX);
    }

    @Override
    public CompletableFuture<LoadLog> create() {
        CompletableFuture<LoadLog> created = new CompletableFuture<>();
        client.asyncCreateLedger(
                replication.ensemble(),
                replication.writeQuorum(),
                replication.ackQuorum(),
                DIGEST,
                PASSWORD,
                (code, ledger, context) -> {
                    if (code == BKException.Code.OK) {
                        // The client runs the callbacks of a ledger on this thread.
                        created.complete(
                                new Ledger(ledger, client.getMainWorkerPool().chooseThread(ledger.getId())));
                    } else {
                        created.completeExceptionally(BKException.create(code));
                    }
                },
                null,
                Map.of());
        return created;
    }

    @Override
    public CompletableFuture<Void> readFrom(String id, long first, int recordBytes, RecordSink sink) {
        int rangesMax = batchRead == null ? RANGES_MAX : BATCHES_MAX;
        int entriesMax = batchRead == null ? RANGE_ENTRIES_MAX : BATCH_ENTRIES_MAX;
        int rangeEntries = Math.max(1, Math.min(entriesMax, RANGE_BYTES_MAX / recordBytes));
        return inBackground(() -> {
            try (LedgerHandle ledger = client.openLedgerNoRecovery(Long.parseLong(id), DIGEST, PASSWORD)) {
                long last = ledger.getLastAddConfirmed();
                ArrayDeque<CompletableFuture<LedgerEntries>> reads = new ArrayDeque<>();
                for (long next = first; next <= last || !reads.isEmpty(); ) {
                    for (; next <= last && reads.size() < rangesMax; next += rangeEntries) {
                        reads.add(readRange(ledger, next, Math.min(last, next + rangeEntries - 1)));
                    }
                    try (LedgerEntries entries = reads.remove().get()) {
                        entries.forEach(entry -> sink.record(entry.getEntryId(), entry.getEntryNioBuffer()));
                    }
                }
            }
            return null;
        });
    }

    @Override
    public CompletableFuture<Void> delete(String id) {
        return client.newDeleteLedgerOp().withLedgerId(Long.parseLong(id)).execute();
    }

    private record Ledger(LedgerHandle handle, Executor callbackExecutor) implements PeerLog {
        @Override
        public String id() {
            return Long.toString(handle.getId());
        }

        @Override
        public void append(Payloads payloads, int number, long sequence, long token, AppendCallback callback) {
            handle.asyncAddEntry(
                    payloads.array(number, sequence),
                    (code, ledger, entry, context) -> callback.onComplete(
                            number, entry, token, code == BKException.Code.OK ? null : BKException.create(code)),
                    null);
        }

        @Override
        public CompletableFuture<Void> close() {
            return handle.closeAsync();
        }
    }
}
