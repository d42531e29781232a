package io.daybook.stock;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Enumeration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.LedgerEntry;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.conf.ClientConfiguration;

/**
 * Continuously writes and reads with the Apache BookKeeper client while a test stops and starts bookies. Runs in a
 * separate process that has no other Daybook code on its class path.
 *
 * <p>The argument is the metadata URI. Each write round creates, fills and closes one ledger, and appends one entry to
 * a ledger that stays open. A second thread reads old and new ledgers in full. The process prints {@code READY} after
 * the first round, and reports failures on standard error.
 *
 * <p>The command {@code far} prints the number of ledgers. The command {@code end} stops the load, reads every entry of
 * every ledger with a new client, and prints {@code ledgers entries reads failedWrites failedReads lostEntries}.
 */
public final class StockLoad {
    private static final byte[] PASSWORD = "stock".getBytes(StandardCharsets.UTF_8);
    private static final int ENTRIES = 20;
    private static final int INTERVAL_MILLIS = 20;

    // The number of acknowledged entries by ledger id. Guarded by its own monitor.
    private final Map<Long, Integer> stored = new TreeMap<>();
    private final BookKeeper client;
    // This field and the next three are confined to the writer thread.
    private LedgerHandle open;
    private int openLedgerEntries;
    private int rounds;
    private int failedWrites;
    // This field and the next two are confined to the reader thread.
    private int reads;
    private int failedReads;
    private final Random random = new Random(1);

    private StockLoad(BookKeeper client) {
        this.client = client;
    }

    public static void main(String[] arguments) throws Exception {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        ScheduledExecutorService writer = Executors.newSingleThreadScheduledExecutor();
        ScheduledExecutorService reader = Executors.newSingleThreadScheduledExecutor();
        try (BookKeeper client = connect(arguments[0])) {
            StockLoad load = new StockLoad(client);
            load.write();
            printLine("READY");
            writer.scheduleWithFixedDelay(load::write, 0, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
            reader.scheduleWithFixedDelay(load::read, 0, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
            for (String line = in.readLine(); !"end".equals(line); line = in.readLine()) {
                if (line == null) {
                    Runtime.getRuntime().halt(0);
                }
                printLine("" + load.ledgers().size());
            }
            finish(writer);
            finish(reader);
            load.open.close();
            load.verifyAndReport(arguments[0]);
        }
        Runtime.getRuntime().halt(0);
    }

    private static BookKeeper connect(String uri) throws Exception {
        ClientConfiguration configuration = new ClientConfiguration();
        configuration.setMetadataServiceUri(uri);
        return new BookKeeper(configuration);
    }

    private static void finish(ExecutorService work) throws InterruptedException {
        work.shutdown();
        if (!work.awaitTermination(60, TimeUnit.SECONDS)) {
            throw new IllegalStateException("a request is still in flight after one minute");
        }
    }

    // ---- writing

    private void write() {
        rounds++;
        long ledger = -1;
        try {
            LedgerHandle handle = client.createLedger(3, rounds % 2 == 0 ? 3 : 2, 2, DigestType.CRC32C, PASSWORD);
            ledger = handle.getId();
            for (int i = 0; i < ENTRIES; i++) {
                add(handle, i);
            }
            handle.close();
        } catch (BKException | InterruptedException failure) {
            onFailedWrite(ledger, failure);
        }
        try {
            if (open == null) {
                open = client.createLedger(3, 3, 2, DigestType.CRC32C, PASSWORD);
                openLedgerEntries = 0;
            }
            add(open, openLedgerEntries);
            openLedgerEntries++;
        } catch (BKException | InterruptedException failure) {
            onFailedWrite(open == null ? -1 : open.getId(), failure);
            open = null;
        }
    }

    private void add(LedgerHandle handle, int entry) throws BKException, InterruptedException {
        handle.addEntry(payload(handle.getId(), entry));
        synchronized (stored) {
            stored.put(handle.getId(), entry + 1);
        }
    }

    private void onFailedWrite(long ledger, Exception failure) {
        failedWrites++;
        System.err.println("FAILED WRITE to ledger " + ledger);
        failure.printStackTrace();
    }

    // ---- reading

    private Map<Long, Integer> ledgers() {
        synchronized (stored) {
            return new TreeMap<>(stored);
        }
    }

    /** Reads one random ledger and the newest ledger, which may still be open. */
    private void read() {
        Map<Long, Integer> all = ledgers();
        List<Long> ids = List.copyOf(all.keySet());
        for (long ledger : List.of(ids.get(random.nextInt(ids.size())), ids.getLast())) {
            reads++;
            try (LedgerHandle handle = client.openLedgerNoRecovery(ledger, DigestType.CRC32C, PASSWORD)) {
                // The last entry of an open ledger is not readable until the next add carries its LAC.
                int readable = handle.isClosed() ? all.get(ledger) : all.get(ledger) - 1;
                int wrong = readable == 0 ? 0 : countMismatches(handle, readable);
                if (wrong > 0) {
                    throw new IllegalStateException(wrong + " entries differ");
                }
            } catch (BKException | InterruptedException | IllegalStateException failure) {
                failedReads++;
                System.err.println("FAILED READ of ledger " + ledger);
                failure.printStackTrace();
            }
        }
    }

    private static int countMismatches(LedgerHandle handle, int entries) throws BKException, InterruptedException {
        Enumeration<LedgerEntry> found = handle.readEntries(0, entries - 1);
        int wrong = 0;
        for (int i = 0; i < entries; i++) {
            wrong += Arrays.equals(found.nextElement().getEntry(), payload(handle.getId(), i)) ? 0 : 1;
        }
        return wrong;
    }

    /** Reads all ledgers with a new client and prints the totals. Opening a ledger recovers it if its writer failed. */
    private void verifyAndReport(String uri) throws Exception {
        int entries = 0;
        int lost = 0;
        Map<Long, Integer> all = ledgers();
        try (BookKeeper another = connect(uri)) {
            for (Map.Entry<Long, Integer> each : all.entrySet()) {
                entries += each.getValue();
                try (LedgerHandle handle = another.openLedger(each.getKey(), DigestType.CRC32C, PASSWORD)) {
                    lost += countMismatches(handle, each.getValue());
                } catch (BKException failure) {
                    lost += each.getValue();
                    System.err.println("LOST ledger " + each.getKey());
                    failure.printStackTrace();
                }
            }
        }
        printLine(all.size() + " " + entries + " " + reads + " " + failedWrites + " " + failedReads + " " + lost);
    }

    private static byte[] payload(long ledger, int entry) {
        byte[] bytes = new byte[200 + entry];
        new Random(ledger * 1_000_003 + entry).nextBytes(bytes);
        return bytes;
    }

    private static void printLine(String line) {
        System.out.println(line);
        System.out.flush();
    }
}
