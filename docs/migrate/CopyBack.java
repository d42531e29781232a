import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.distributedlog.DLSN;
import org.apache.distributedlog.DistributedLogConfiguration;
import org.apache.distributedlog.LogRecord;
import org.apache.distributedlog.LogRecordWithDLSN;
import org.apache.distributedlog.LogSegmentMetadata;
import org.apache.distributedlog.api.AsyncLogReader;
import org.apache.distributedlog.api.AsyncLogWriter;
import org.apache.distributedlog.api.DistributedLogManager;
import org.apache.distributedlog.api.namespace.Namespace;
import org.apache.distributedlog.api.namespace.NamespaceBuilder;

/**
 * Appends to a log the records that its stream has received since the cutover. Records that an earlier run has appended
 * are compared instead, so the program can be repeated.
 */
public class CopyBack {
    private static final int WRITES_IN_FLIGHT = 100;
    private static final int PAYLOAD_BYTES_MAX = 1_040_364;
    private static final ObjectMapper JSON = new ObjectMapper();

    public static void main(String[] args) throws Exception {
        if (args.length != 5 || !args[3].matches("\\d+@\\d+:\\d+:\\d+")) {
            System.err.println("usage: CopyBack URI SETTINGS_FILE LOG OFFSET@DLSN NDJSON_FILE");
            System.exit(2);
        }
        long[] cutover = Arrays.stream(args[3].split("[@:]")).mapToLong(Long::parseLong).toArray();
        DistributedLogConfiguration configuration = new DistributedLogConfiguration();
        configuration.loadConf(Path.of(args[1]).toUri().toURL());
        configuration.setCreateStreamIfNotExists(false).setPeriodicFlushFrequencyMilliSeconds(10);
        // Otherwise the writer would apply DistributedLog's retention period.
        configuration.setExplicitTruncationByApplication(true);
        try (BufferedReader lines = Files.newBufferedReader(Path.of(args[4]));
                Namespace namespace = NamespaceBuilder.newBuilder().conf(configuration).uri(URI.create(args[0])).build();
                DistributedLogManager log = namespace.openLog(args[2])) {
            AsyncLogWriter writer = log.openAsyncLogWriter().get();
            long offset = skipStored(log, new DLSN(cutover[1], cutover[2], cutover[3]), lines, cutover[0]);
            Queue<CompletableFuture<DLSN>> writes = new ArrayDeque<>();
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                writes.add(writer.write(parse(line, offset++)));
                if (writes.size() == WRITES_IN_FLIGHT) {
                    writes.remove().get();
                }
            }
            writes.forEach(CompletableFuture::join);
            writer.asyncClose().get();
            System.out.println("log " + args[2] + " has all records before offset " + offset);
        }
    }

    /** Compares the log's records since the cutover with the first lines, and returns the offset of the next line. */
    private static long skipStored(DistributedLogManager log, DLSN cutover, BufferedReader lines, long offset)
            throws Exception {
        for (LogSegmentMetadata segment : log.getLogSegments()) {
            if (segment.getFirstDLSN().compareTo(cutover) < 0) {
                continue;
            }
            AsyncLogReader reader = log.openAsyncLogReader(segment.getFirstDLSN()).get();
            for (int i = 0; i < segment.getRecordCount(); i++) {
                LogRecordWithDLSN stored = reader.readNext().get(2, TimeUnit.MINUTES);
                String line = lines.readLine();
                LogRecord expected = line == null ? null : parse(line, offset++);
                if (expected == null
                        || expected.getTransactionId() != stored.getTransactionId()
                        || !Arrays.equals(expected.getPayload(), stored.getPayload())) {
                    throw new IllegalStateException(
                            stored.getDlsn() + " is not in the file; export the stream again, or find the other writer");
                }
            }
            reader.asyncClose().get();
        }
        return offset;
    }

    private static LogRecord parse(String line, long offset) throws Exception {
        JsonNode record = JSON.readTree(line);
        if (record.path("offset").asLong(-1) != offset) {
            throw new IllegalArgumentException("the file lacks offset " + offset + "; export from the cutover offset");
        }
        if (!record.hasNonNull("value") || record.has("key") || record.has("keyBase64") || record.has("headers")) {
            throw new IllegalArgumentException(
                    "offset " + offset + " has a key, headers or no value, which a log cannot store; edit that line");
        }
        byte[] payload = record.get("value").binaryValue();
        // DistributedLog would refuse this record and store the next ones.
        if (payload.length > PAYLOAD_BYTES_MAX) {
            throw new IllegalArgumentException("offset " + offset + " is too large for a log; edit that line");
        }
        return new LogRecord(record.get("txid").asLong(), payload);
    }
}
