import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.ConcurrentHistogram;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.conf.ClientConfiguration;

/**
 * A write benchmark for stock (unmodified) Apache BookKeeper. It is compiled against the release under test, and runs
 * in a JVM whose only Daybook class is {@code ExitWithParent}.
 *
 * <p>Arguments: metadata=URI size=BYTES window=N rate=PER_SECOND ledgers=N replication=E/Qw/Qa warmup=MILLIS
 * duration=MILLIS, and client.KEY=VALUE for client settings. The program prints {@code begin} and {@code end} around
 * the measurement period, and then one line of results.
 */
public final class StockLoad {
    // One hour.
    private static final long LATENCY_MAX_NANOS = 3_600_000_000_000L;
    private static final int BLOCK_BYTES = 1 << 20;

    private final Map<String, String> args;
    private final int size;
    private final long rate;
    private final byte[] block;
    private final Semaphore window;
    private final ConcurrentHistogram latencies = new ConcurrentHistogram(LATENCY_MAX_NANOS, 3);
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicLong numbers = new AtomicLong();
    private final AtomicReference<Throwable> failure = new AtomicReference<>();
    private final List<LedgerHandle> ledgers = new ArrayList<>();
    private volatile boolean measuring;
    private volatile boolean stopped;

    private StockLoad(Map<String, String> args) {
        this.args = args;
        this.size = Integer.parseInt(args.get("size"));
        this.rate = Long.parseLong(args.get("rate"));
        this.window = new Semaphore(Integer.parseInt(args.get("window")));
        this.block = new byte[BLOCK_BYTES + size];
        new Random(1).nextBytes(block);
    }

    public static void main(String[] arguments) throws Exception {
        Map<String, String> args = new java.util.TreeMap<>();
        for (String argument : arguments) {
            int at = argument.indexOf('=');
            args.put(argument.substring(0, at), argument.substring(at + 1));
        }
        new StockLoad(args).run();
        // The client may leave non-daemon threads running.
        System.exit(0);
    }

    private void run() throws Exception {
        ClientConfiguration configuration = new ClientConfiguration();
        configuration.setMetadataServiceUri(args.get("metadata"));
        // By default, the client throttles itself to 5,000 appends per second.
        configuration.setThrottleValue(0);
        args.forEach((key, value) -> {
            if (key.startsWith("client.")) {
                configuration.setProperty(key.substring("client.".length()), value);
            }
        });
        try (BookKeeper client = new BookKeeper(configuration)) {
            create(client);
            Thread appender = new Thread(rate > 0 ? this::appendWhenDue : this::fillWindow, "append");
            appender.start();
            runPhase("warmup");
            print("begin");
            long before = acknowledged.get();
            long startNanos = System.nanoTime();
            measuring = true;
            runPhase("duration");
            long entries = acknowledged.get() - before;
            double seconds = (System.nanoTime() - startNanos) / 1e9;
            measuring = false;
            print("end");
            stopped = true;
            appender.join();
            // Wait for all appends in flight.
            window.acquire(Integer.parseInt(args.get("window")));
            checkFailure();
            for (LedgerHandle ledger : ledgers) {
                ledger.close();
            }
            print(result(entries, seconds));
        }
    }

    private void create(BookKeeper client) throws Exception {
        String[] numbers = args.get("replication").split("/");
        List<CompletableFuture<LedgerHandle>> pending = new ArrayList<>();
        int count = Integer.parseInt(args.get("ledgers"));
        for (int i = 0; i < count; i++) {
            CompletableFuture<LedgerHandle> created = new CompletableFuture<>();
            client.asyncCreateLedger(
                    Integer.parseInt(numbers[0]),
                    Integer.parseInt(numbers[1]),
                    Integer.parseInt(numbers[2]),
                    BookKeeper.DigestType.CRC32C,
                    new byte[0],
                    (code, ledger, context) -> {
                        if (code == BKException.Code.OK) {
                            created.complete(ledger);
                        } else {
                            created.completeExceptionally(BKException.create(code));
                        }
                    },
                    null,
                    Map.of());
            pending.add(created);
        }
        for (CompletableFuture<LedgerHandle> created : pending) {
            ledgers.add(created.get());
        }
    }

    /**
     * Closed loop: fills the window once. After that, each response triggers the next append on the callback thread.
     */
    private void fillWindow() {
        int all = window.availablePermits();
        for (int i = 0; i < all; i++) {
            window.acquireUninterruptibly();
            append(i % ledgers.size(), System.nanoTime());
        }
    }

    /** Open loop: appends on a fixed schedule, and measures latency from the scheduled time. */
    private void appendWhenDue() {
        long started = System.nanoTime();
        for (long number = 0; !stopped; number++) {
            long due = started + (long) (number * 1e9 / rate);
            for (long left = due - System.nanoTime(); left > 0 && !stopped; left = due - System.nanoTime()) {
                LockSupport.parkNanos(left);
            }
            window.acquireUninterruptibly();
            append((int) (number % ledgers.size()), due);
        }
    }

    private void append(int ledgerIndex, long startNanos) {
        ledgers.get(ledgerIndex)
                .asyncAddEntry(
                        payload(numbers.getAndIncrement()),
                        (code, ledger, entry, context) -> onAddComplete(code, ledgerIndex, startNanos),
                        null);
    }

    private byte[] payload(long number) {
        byte[] payload = new byte[size];
        System.arraycopy(block, (int) (number * size & BLOCK_BYTES - 1), payload, 0, size);
        return payload;
    }

    private void onAddComplete(int code, int ledgerIndex, long startNanos) {
        long now = System.nanoTime();
        if (code == BKException.Code.OK) {
            acknowledged.incrementAndGet();
            if (measuring) {
                latencies.recordValue(Math.max(0, Math.min(LATENCY_MAX_NANOS, now - startNanos)));
            }
        } else {
            failure.compareAndSet(null, BKException.create(code));
        }
        if (rate > 0 || stopped || code != BKException.Code.OK) {
            window.release();
        } else {
            append(ledgerIndex, now);
        }
    }

    private void runPhase(String phase) throws Exception {
        long end = System.nanoTime() + Long.parseLong(args.get(phase)) * 1_000_000;
        for (long left = end - System.nanoTime(); left > 0; left = end - System.nanoTime()) {
            LockSupport.parkNanos(Math.min(left, 100_000_000));
            checkFailure();
        }
    }

    private void checkFailure() throws Exception {
        Throwable failed = failure.get();
        if (failed != null) {
            throw new Exception("an append failed: " + failed, failed);
        }
    }

    private String result(long entries, double seconds) {
        return String.format(
                Locale.ROOT,
                "result entries=%d seconds=%.2f entriesPerS=%d MBs=%.2f P50us=%.1f P95us=%.1f P99us=%.1f P999us=%.1f MaxUs=%.1f MeanUs=%.1f",
                entries,
                seconds,
                Math.round(entries / seconds),
                entries * (double) size / seconds / 1e6,
                latencies.getValueAtPercentile(50) / 1e3,
                latencies.getValueAtPercentile(95) / 1e3,
                latencies.getValueAtPercentile(99) / 1e3,
                latencies.getValueAtPercentile(99.9) / 1e3,
                latencies.getMaxValue() / 1e3,
                latencies.getMean() / 1e3);
    }

    private static void print(String line) {
        System.out.println(line);
        System.out.flush();
    }
}
