import io.daybook.benchmarks.load.LoadLog;
import io.daybook.benchmarks.load.Payloads;
import io.daybook.benchmarks.load.RecordSink;
import io.daybook.benchmarks.peer.PeerTarget;
import io.daybook.benchmarks.peer.PeerTask;
import io.daybook.ledger.Replication;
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
    private static final int RANGE_BYTES_MAX = 1 << 20;

    private final BookKeeper client;
    private final Replication replication;

    public BookKeeperAdapter(PeerTask task) throws Exception {
        super(task);
        ClientConfiguration configuration = new ClientConfiguration();
        configuration.setMetadataServiceUri(task.address());
        task.settings().forEach(configuration::setProperty);
        client = new BookKeeper(configuration);
        replication = task.replication();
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
        int rangeEntries = Math.max(1, Math.min(RANGE_ENTRIES_MAX, RANGE_BYTES_MAX / recordBytes));
        return inBackground(() -> {
            try (LedgerHandle ledger = client.openLedgerNoRecovery(Long.parseLong(id), DIGEST, PASSWORD)) {
                long last = ledger.getLastAddConfirmed();
                ArrayDeque<CompletableFuture<LedgerEntries>> reads = new ArrayDeque<>();
                for (long next = first; next <= last || !reads.isEmpty(); ) {
                    for (; next <= last && reads.size() < RANGES_MAX; next += rangeEntries) {
                        reads.add(ledger.readAsync(next, Math.min(last, next + rangeEntries - 1)));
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
