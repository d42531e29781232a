import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.StringJoiner;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.zip.CRC32;
import org.apache.distributedlog.DLSN;
import org.apache.distributedlog.DistributedLogConfiguration;
import org.apache.distributedlog.LogRecord;
import org.apache.distributedlog.LogRecordSet;
import org.apache.distributedlog.LogRecordWithDLSN;
import org.apache.distributedlog.LogSegmentMetadata;
import org.apache.distributedlog.ZooKeeperClient;
import org.apache.distributedlog.ZooKeeperClientBuilder;
import org.apache.distributedlog.api.AsyncLogReader;
import org.apache.distributedlog.api.AsyncLogWriter;
import org.apache.distributedlog.api.DistributedLogManager;
import org.apache.distributedlog.api.namespace.Namespace;
import org.apache.distributedlog.api.namespace.NamespaceBuilder;
import org.apache.distributedlog.exceptions.ReadCancelledException;
import org.apache.distributedlog.impl.federated.FederatedZKLogMetadataStore;
import org.apache.distributedlog.impl.metadata.BKDLConfig;
import org.apache.distributedlog.io.CompressionCodec;
import org.apache.distributedlog.metadata.DLMetadata;

/**
 * An application of DistributedLog. Its arguments are settings as KEY=VALUE. It executes one command per line of its
 * input, and prints one line with the results. A record is printed as DLSN/TXID/CHECKSUM.
 */
public final class LogApplication {
    private static final int THREADS = 16;
    private static final int READ_RECORDS_MAX = 1000;
    private static final int READ_ATTEMPTS_MAX = 10;

    private final DistributedLogConfiguration configuration = new DistributedLogConfiguration();
    private final Map<String, DistributedLogManager> logs = new HashMap<>();
    private final Map<String, AsyncLogWriter> writers = new HashMap<>();
    private final SplittableRandom random = new SplittableRandom(1);
    private Namespace namespace;
    private long txid;

    public static void main(String[] settings) {
        PrintStream results = System.out;
        System.setOut(System.err);
        try (BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, UTF_8))) {
            LogApplication application = new LogApplication();
            for (String setting : settings) {
                application.configuration.setProperty(setting.split("=")[0], setting.split("=")[1]);
            }
            for (String line = commands.readLine(); line != null; line = commands.readLine()) {
                StringJoiner result = new StringJoiner(" ");
                application.execute(line.split(" "), result);
                results.println(result);
            }
        } catch (Throwable failure) {
            failure.printStackTrace();
        }
        Runtime.getRuntime().halt(0);
    }

    @SuppressWarnings("deprecation")
    private void execute(String[] words, StringJoiner result) throws Exception {
        String name = words[1];
        switch (words[0]) {
            case "bind" -> {
                URI uri = URI.create(name);
                BKDLConfig binding = new BKDLConfig(uri.getAuthority(), words[2]);
                DLMetadata.create(binding.setFederatedNamespace(name.endsWith("federated"))).create(uri);
                if (binding.isFederatedNamespace()) {
                    ZooKeeperClient client = ZooKeeperClientBuilder.newBuilder()
                            .uri(uri).sessionTimeoutMs(30_000).zkAclId(null).build();
                    FederatedZKLogMetadataStore.createFederatedNamespace(uri, client);
                    client.close();
                }
            }
            case "use" -> {
                namespace = NamespaceBuilder.newBuilder().conf(configuration).uri(URI.create(name)).build();
                logs.clear();
                writers.clear();
            }
            case "create" -> namespace.createLog(name);
            case "delete" -> {
                logs.remove(name);
                namespace.deleteLog(name);
            }
            case "txid" -> txid = Long.parseLong(name) - 1;
            case "open" -> writer(name);
            case "write" -> write(name, Integer.parseInt(words[2]), Integer.parseInt(words[3]), result);
            case "write-set" -> writeSet(name, Integer.parseInt(words[2]), result);
            case "control" -> {
                for (int i = 0; i < Integer.parseInt(words[2]); i++) {
                    writeControl(writer(name), txid);
                }
            }
            case "end" -> writer(name).markEndOfStream().get();
            case "close" -> writers.remove(name).asyncClose().get();
            case "truncate" -> writer(name).truncate(parse(words[2])).get();
            case "purge" -> log(name).purgeLogsOlderThan(Long.parseLong(words[2]));
            case "metadata" -> namespace.getNamespaceDriver().getMetadataAccessor(name)
                    .createOrUpdateMetadata(words[2].getBytes(UTF_8));
            case "commit" -> log(name).getSubscriptionsStore().advanceCommitPosition(words[2], parse(words[3])).get();
            case "resume" -> read(() -> log(name).getAsyncLogReaderWithLock(words[2]).get(), DLSN.InitialDLSN, result);
            case "read" -> read(name, result);
            case "serialize" -> result.add(parse(name).serialize());
            case "ledgers" -> log(name).getLogSegments().forEach(each -> result.add("" + each.getLogSegmentId()));
            case "fill" -> forEachLog(name, log -> fill(log, Integer.parseInt(words[2]), Integer.parseInt(words[3])));
            case "drain" -> forEachLog(name, log -> drain(log, Integer.parseInt(words[2])));
            default -> throw new IllegalArgumentException(words[0]);
        }
    }

    private DistributedLogManager log(String name) throws Exception {
        if (!logs.containsKey(name)) {
            logs.put(name, namespace.openLog(name));
        }
        return logs.get(name);
    }

    private AsyncLogWriter writer(String name) throws Exception {
        if (!writers.containsKey(name)) {
            writers.put(name, log(name).openAsyncLogWriter().get());
        }
        return writers.get(name);
    }

    private void write(String name, int count, int bytes, StringJoiner acknowledged) throws Exception {
        List<LogRecord> records = new ArrayList<>();
        List<byte[]> payloads = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            payloads.add(payload(random, bytes));
            records.add(new LogRecord(++txid, payloads.get(i)));
        }
        List<CompletableFuture<DLSN>> positions = send(writer(name), records);
        for (int i = 0; i < count; i++) {
            acknowledged.add(format(positions.get(i).get(), records.get(i).getTransactionId(), payloads.get(i)));
        }
    }

    private void writeSet(String name, int count, StringJoiner acknowledged) throws Exception {
        LogRecordSet.Writer set = LogRecordSet.newWriter(1024, CompressionCodec.Type.LZ4);
        long setTxid = ++txid;
        for (int i = 0; i < count; i++) {
            byte[] payload = payload(random, 20);
            CompletableFuture<DLSN> position = new CompletableFuture<>();
            position.thenAccept(dlsn -> acknowledged.add(format(dlsn, setTxid, payload)));
            set.writeRecord(ByteBuffer.wrap(payload), position);
        }
        LogRecord record = new LogRecord(setTxid, set.getBuffer());
        record.setRecordSet();
        DLSN first = send(writer(name), List.of(record)).get(0).get();
        set.completeTransmit(first.getLogSegmentSequenceNo(), first.getEntryId(), first.getSlotId());
    }

    /** Writes records, and a control record that flushes them. Readers may not see them before the next write. */
    private static List<CompletableFuture<DLSN>> send(AsyncLogWriter writer, List<LogRecord> records) throws Exception {
        List<CompletableFuture<DLSN>> positions = writer.writeBulk(records).get();
        writeControl(writer, records.get(records.size() - 1).getTransactionId());
        return positions;
    }

    private static void writeControl(AsyncLogWriter writer, long txid) throws Exception {
        LogRecord control = new LogRecord(txid, new byte[1]);
        control.setControl();
        writer.write(control).get();
    }

    private void read(String name, StringJoiner result) throws Exception {
        try (DistributedLogManager log = namespace.openLog(name)) {
            for (LogSegmentMetadata segment : log.getLogSegments()) {
                if (!segment.isTruncated() && segment.getRecordCount() > 0) {
                    read(() -> log.openAsyncLogReader(segment.getFirstDLSN()).get(), segment.getLastDLSN(), result);
                }
            }
        }
    }

    /**
     * Reads at least one record, and stops at {@code last}. DistributedLog's read-ahead sometimes cancels its own read
     * when it moves to the next segment. A new reader then starts again.
     */
    private static void read(Callable<AsyncLogReader> open, DLSN last, StringJoiner result) throws Exception {
        for (int attempt = 1; ; attempt++) {
            AsyncLogReader reader = open.call();
            try {
                StringJoiner records = new StringJoiner(" ");
                LogRecordWithDLSN record;
                do {
                    record = reader.readNext().get(2, TimeUnit.MINUTES);
                    // A recovered segment can end with a control record, so the reader can pass its last DLSN.
                    if (records.length() == 0 || record.getDlsn().compareTo(last) <= 0) {
                        records.add(format(record));
                    }
                } while (record.getDlsn().compareTo(last) < 0);
                result.merge(records);
                return;
            } catch (ExecutionException failure) {
                if (!(failure.getCause() instanceof ReadCancelledException) || attempt == READ_ATTEMPTS_MAX) {
                    throw failure;
                }
            } finally {
                reader.asyncClose().get();
            }
        }
    }

    private interface LogAction {
        void apply(DistributedLogManager log) throws Exception;
    }

    private void forEachLog(String count, LogAction action) throws Exception {
        List<Callable<Void>> tasks = new ArrayList<>();
        for (int i = 0; i < Integer.parseInt(count); i++) {
            String name = "log-" + i;
            tasks.add(() -> {
                try (DistributedLogManager log = namespace.openLog(name)) {
                    action.apply(log);
                }
                return null;
            });
        }
        ExecutorService threads = Executors.newFixedThreadPool(THREADS);
        for (Future<Void> task : threads.invokeAll(tasks)) {
            task.get();
        }
        threads.shutdown();
    }

    private static void fill(DistributedLogManager log, int count, int bytes) throws Exception {
        SplittableRandom random = new SplittableRandom(log.getStreamName().hashCode());
        AsyncLogWriter writer = log.openAsyncLogWriter().get();
        List<LogRecord> records = new ArrayList<>();
        for (int i = 1; i <= count; i++) {
            records.add(new LogRecord(i, payload(random, bytes)));
            if (i == count || records.size() * bytes > 256 * 1024) {
                send(writer, records).forEach(CompletableFuture::join);
                records = new ArrayList<>();
            }
        }
        writer.asyncClose().get();
    }

    private static void drain(DistributedLogManager log, int count) throws Exception {
        AsyncLogReader reader = log.openAsyncLogReader(DLSN.InitialDLSN).get();
        for (int read = 0; read < count; ) {
            for (LogRecord record : reader.readBulk(READ_RECORDS_MAX).get()) {
                if (record.getTransactionId() != ++read || record.getPayload().length == 0) {
                    throw new IllegalStateException("record " + read + " of " + log.getStreamName() + " is wrong");
                }
            }
        }
        reader.asyncClose().get();
    }

    private static byte[] payload(SplittableRandom random, int bytes) {
        byte[] payload = new byte[bytes];
        random.nextBytes(payload);
        return payload;
    }

    private static DLSN parse(String record) {
        String[] parts = record.split("[:/]");
        return new DLSN(Long.parseLong(parts[0]), Long.parseLong(parts[1]), Long.parseLong(parts[2]));
    }

    private static String format(LogRecordWithDLSN record) {
        return format(record.getDlsn(), record.getTransactionId(), record.getPayload());
    }

    private static String format(DLSN dlsn, long txid, byte[] payload) {
        CRC32 checksum = new CRC32();
        checksum.update(payload);
        return "%d:%d:%d/%d/%d"
                .formatted(dlsn.getLogSegmentSequenceNo(), dlsn.getEntryId(), dlsn.getSlotId(), txid, checksum.getValue());
    }
}
