package io.daybook.namespace;

import static io.daybook.namespace.Waiting.call;

import io.daybook.base.config.ConfigProblems;
import io.daybook.base.metrics.Metrics;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LeaderOptions;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.TxidRange;
import io.daybook.stream.WriterOptions;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/**
 * A blocking connection to the streams of a cluster, and the entry point of the stream API.
 *
 * <pre>{@code
 * try (Daybook daybook = Daybook.connect("zk+hierarchical://127.0.0.1:2181/ledgers")) {
 *     daybook.createIfMissing("greetings");
 *     try (LogWriter writer = daybook.openWriter("greetings", WriterOptions.ORDERED)) {
 *         writer.append("hello");
 *     }
 *     try (LogReader reader = daybook.openReader("greetings")) {
 *         reader.toTail().forEach(record -> System.out.println(record.text()));
 *     }
 * }
 * }</pre>
 *
 * <p>{@link #connectAsync} and {@link #namespace} return a {@link Namespace}, which has the same calls with futures.
 *
 * <p><b>Threads.</b> A connection is thread-safe; create one per application and share it. A blocking call on one of
 * Daybook's I/O threads, which run the callbacks of futures, throws {@link IllegalStateException}.
 *
 * <p><b>Failures.</b> Calls throw a {@link StreamException}, which says whether the operation may have taken effect.
 * In addition to the failures that a method lists, it can throw {@code Invalid} if a name is not a valid {@link
 * StreamName}, {@code Unavailable} during an outage, {@code Interrupted}, and {@code Closed} after {@link #close}.
 */
public final class Daybook implements AutoCloseable {
    private final Namespace original;
    private final Namespace namespace;

    private Daybook(Namespace original) {
        this.original = original;
        this.namespace = original instanceof RecoveringNamespace ? original : new RecoveringNamespace(original);
    }

    /**
     * Connects to a cluster with the default settings.
     *
     * @param uri {@code zk+hierarchical://HOST:PORT/PATH} to connect directly, or {@code daybook://HOST:PORT} to
     *     connect through a proxy. Both forms accept several addresses, separated by commas.
     * @return the connection, which the caller must close
     * @throws IllegalArgumentException if the URI is malformed, or no client on the class path supports it
     * @throws StreamException.Unavailable if the cluster cannot be reached
     */
    public static Daybook connect(String uri) {
        return connect(uri, Map.of());
    }

    /**
     * Connects to a cluster.
     *
     * @param uri {@code zk+hierarchical://HOST:PORT/PATH} to connect directly, or {@code daybook://HOST:PORT} to
     *     connect through a proxy. Both forms accept several addresses, separated by commas.
     * @param settings client settings with the keys of the configuration file, such as {@code
     *     Map.of("client.stream.linger", "5ms")}. For a direct connection, {@code client.namespace} selects the
     *     namespace; a proxy serves only the one that it was started with.
     * @return the connection, which the caller must close
     * @throws IllegalArgumentException if the URI is malformed, no client on the class path supports it, or a namespace
     *     is selected for a proxy
     * @throws ConfigProblems if a key is unknown, a value is invalid, or a setting cannot be applied through a proxy
     * @throws StreamException.Unavailable if the cluster cannot be reached
     */
    public static Daybook connect(String uri, Map<?, ?> settings) {
        return new Daybook(call(() -> NamespaceProviders.find(uri).connect(uri, settings)));
    }

    /**
     * Connects to a cluster with the default settings, without blocking.
     *
     * @param uri {@code zk+hierarchical://HOST:PORT/PATH} to connect directly, or {@code daybook://HOST:PORT} to
     *     connect through a proxy. Both forms accept several addresses, separated by commas.
     * @return a future that completes on an I/O thread with the connection, which the caller must close. It fails with
     *     {@code Unavailable} if the cluster cannot be reached.
     * @throws IllegalArgumentException if the URI is malformed, or no client on the class path supports it
     */
    public static CompletableFuture<Namespace> connectAsync(String uri) {
        return connectAsync(uri, Map.of());
    }

    /**
     * Connects to a cluster without blocking.
     *
     * @param uri {@code zk+hierarchical://HOST:PORT/PATH} to connect directly, or {@code daybook://HOST:PORT} to
     *     connect through a proxy. Both forms accept several addresses, separated by commas.
     * @param settings client settings with the keys of the configuration file, such as {@code
     *     Map.of("client.stream.linger", "5ms")}. For a direct connection, {@code client.namespace} selects the
     *     namespace; a proxy serves only the one that it was started with.
     * @return a future that completes on an I/O thread with the connection, which the caller must close. It fails with
     *     {@code Unavailable} if the cluster cannot be reached.
     * @throws IllegalArgumentException if the URI is malformed, no client on the class path supports it, or a namespace
     *     is selected for a proxy
     * @throws ConfigProblems if a key is unknown, a value is invalid, or a setting cannot be applied through a proxy
     */
    public static CompletableFuture<Namespace> connectAsync(String uri, Map<?, ?> settings) {
        return Waiting.map(
                NamespaceProviders.find(uri).connect(uri, settings), RecoveringNamespace::new, Namespace::close);
    }

    /**
     * Wraps a namespace with blocking calls.
     *
     * @param namespace the namespace, which {@link #close} closes
     * @return the blocking connection
     * @deprecated use {@link #connect}, and {@link #namespace} for the asynchronous calls
     */
    @Deprecated
    public static Daybook of(Namespace namespace) {
        return new Daybook(namespace);
    }

    /** Returns the asynchronous form of this connection. Closing either form closes both. */
    public Namespace namespace() {
        return namespace;
    }

    /**
     * Returns an asynchronous form of this connection with weaker guarantees. Its {@code openWriter(name)} does not
     * wait for another owner, and its writers do not continue after an outage.
     *
     * @return the namespace
     * @deprecated use {@link #namespace}
     */
    @Deprecated
    public Namespace async() {
        return original;
    }

    /**
     * Creates a stream.
     *
     * @param name the name of the stream
     * @param config the configuration of the stream
     * @throws StreamException {@code AlreadyExists} if the name is taken
     */
    public void create(String name, StreamConfig config) {
        call(() -> namespace.create(name, config));
    }

    /**
     * Creates a stream with the namespace's {@linkplain #defaults default configuration}.
     *
     * @param name the name of the stream
     * @throws StreamException {@code AlreadyExists} if the name is taken
     */
    public void create(String name) {
        call(() -> namespace.create(name));
    }

    /**
     * Creates a stream with the namespace's {@linkplain #defaults default configuration}, unless it exists.
     *
     * @param name the name of the stream
     * @return true if this call created the stream
     * @throws StreamException if the operation fails
     */
    public boolean createIfMissing(String name) {
        return call(() -> namespace.createIfMissing(name));
    }

    /**
     * Creates a stream unless it exists. The configuration of an existing stream is not changed.
     *
     * @param name the name of the stream
     * @param config the whole configuration of a new stream; the namespace's {@linkplain #defaults defaults} do not apply
     * @return true if this call created the stream
     * @throws StreamException if the operation fails
     */
    public boolean createIfMissing(String name, StreamConfig config) {
        return call(() -> namespace.createIfMissing(name, config));
    }

    /**
     * Creates a stream from the namespace's {@linkplain #defaults default configuration}, unless it exists. The
     * configuration of an existing stream is not changed.
     *
     * @param name the name of the stream
     * @param change computes the configuration of a new stream from the defaults, such as {@code config ->
     *     config.withCodec(Codec.ZSTD)}; it runs once, on an I/O thread
     * @return true if this call created the stream
     * @throws StreamException if the operation fails
     */
    public boolean createIfMissing(String name, UnaryOperator<StreamConfig> change) {
        return call(() -> namespace.createIfMissing(name, change));
    }

    /**
     * Reads the default configuration of new streams in this namespace.
     *
     * @return the configuration, which is {@link StreamConfig#DEFAULT} unless it was changed
     * @throws StreamException if the operation fails
     */
    public StreamConfig defaults() {
        return call(() -> namespace.defaults());
    }

    /**
     * Sets the default configuration of new streams in this namespace. Existing streams are not changed.
     *
     * @param next the configuration of streams that are created without one
     * @throws StreamException if the operation fails
     */
    public void setDefaults(StreamConfig next) {
        call(() -> namespace.setDefaults(next));
    }

    /**
     * Looks up a stream, for applying several calls to the same stream even if its name is reused.
     *
     * @param name the name of the stream
     * @return a handle for the stream
     * @throws StreamException {@code NotFound} if there is no such stream
     */
    public LogStream open(String name) {
        return call(() -> namespace.open(name));
    }

    /**
     * Looks up a stream by its id.
     *
     * @param id the id of the stream
     * @return a handle with the current name of the stream
     * @throws StreamException {@code Deleted} if there is no such stream, or {@code Unsupported} through a proxy
     */
    public LogStream find(StreamId id) {
        return call(() -> namespace.find(id));
    }

    /**
     * Lists the names of streams.
     *
     * @param prefix the start of the names; the empty string matches all streams
     * @return the names in sorted order
     * @throws StreamException if the operation fails
     */
    public List<String> list(String prefix) {
        return call(() -> namespace.list(prefix));
    }

    /**
     * Lists one page of the names of streams.
     *
     * @param prefix the start of the names; the empty string matches all streams
     * @param after the last name of the previous page, or the empty string for the first page
     * @param most the maximum number of names, at least 1
     * @return the names in sorted order
     * @throws StreamException if the operation fails
     */
    public List<String> list(String prefix, String after, int most) {
        return call(() -> namespace.list(prefix, after, most));
    }

    /**
     * Lists the processes that are connected directly to this namespace.
     *
     * @return their {@linkplain StreamOwner#address addresses}; a proxy's address is its URL
     * @throws StreamException {@code Unsupported} through a proxy
     */
    public List<String> processes() {
        return call(() -> namespace.processes());
    }

    /**
     * Reads the configuration, owner, head, tail and segments of a stream.
     *
     * @param name the name of the stream
     * @return the description of the stream
     * @throws StreamException {@code NotFound} if there is no such stream
     */
    public StreamInfo describe(String name) {
        return call(() -> namespace.describe(name));
    }

    /**
     * Finds the first and the last transaction id of a stream. The last one is known even if all records were truncated.
     *
     * @param name the name of the stream
     * @return the txids; see {@link LogStream#txids}
     * @throws StreamException {@code NotFound} if there is no such stream
     */
    public TxidRange txids(String name) {
        return call(() -> namespace.txids(name));
    }

    /**
     * Deletes a stream and fences its writer. The name is free immediately, and a janitor frees the disk space later.
     *
     * @param name the name of the stream
     * @throws StreamException {@code NotFound} if there is no such stream
     */
    public void delete(String name) {
        call(() -> namespace.delete(name));
    }

    /**
     * Renames a stream. Open writers, readers and cursors are not affected.
     *
     * @param name the name of the stream
     * @param next the new name
     * @throws StreamException {@code NotFound} if there is no such stream, or {@code AlreadyExists} if the new name is
     *     taken
     */
    public void rename(String name, String next) {
        call(() -> namespace.rename(name, next));
    }

    /**
     * Changes the configuration of a stream. An open writer applies the change within seconds. Turning compaction on
     * {@linkplain StreamConfig#withCompaction removes the retention limits} that {@code change} does not set.
     *
     * @param name the name of the stream
     * @param change computes the new configuration from the current one, such as {@code config ->
     *     config.withCodec(Codec.ZSTD)}; it runs once, on an I/O thread
     * @return the description after the change
     * @throws StreamException {@code NotFound} if there is no such stream, or {@code Invalid} if another request has
     *     changed the configuration meanwhile. The call then has no effect, and may be retried.
     */
    public StreamInfo configure(String name, UnaryOperator<StreamConfig> change) {
        return call(() -> namespace.configure(name, change));
    }

    /**
     * Deletes the records before a position. They become unreadable immediately. A janitor frees their disk space
     * later, in whole segments.
     *
     * @param name the name of the stream
     * @param before the position of the first record to keep
     * @return the description after the truncation
     * @throws StreamException {@code OffsetBeyondTail} if the position is after the tail
     */
    public StreamInfo truncate(String name, StartPosition before) {
        return call(() -> namespace.truncate(name, before));
    }

    /**
     * Seals a stream, so that no record can ever be appended again. Waits up to 30 s for another owner to release it.
     *
     * @param name the name of the stream
     * @return the description of the sealed stream
     * @throws StreamException {@code Owned} if another process keeps the stream
     */
    public StreamInfo seal(String name) {
        return call(() -> namespace.seal(name));
    }

    /**
     * Acquires ownership of a stream and seals it, so that no record can ever be appended again.
     *
     * @param name the name of the stream
     * @param options what to do if the stream has another owner
     * @return the description of the sealed stream
     * @throws StreamException {@code Owned} if another process keeps the stream
     */
    public StreamInfo seal(String name, WriterOptions options) {
        return call(() -> namespace.seal(name, options));
    }

    /**
     * Marks a segment whose bookies are permanently gone as lost, so that the stream can be written again. The records
     * of the segment are lost. Its ledger is kept until the stream is truncated past it. If the segment is being
     * written, the writer loses the stream.
     *
     * @param name the name of the stream
     * @param sequence the {@linkplain StreamInfo.Segment#sequence sequence number} of the segment
     * @return the description after the change
     * @throws StreamException if the operation fails
     */
    public StreamInfo forceClose(String name, long sequence) {
        return call(() -> namespace.forceClose(name, sequence));
    }

    /**
     * Marks a segment as lost, as {@link #forceClose} does, and accepts that loss. Kafka consumers and readers that
     * accept holes then pass the segment; see {@link LogStream#acceptLoss}.
     *
     * @param name the name of the stream
     * @param sequence the {@linkplain StreamInfo.Segment#sequence sequence number} of the segment, which may be lost
     *     already
     * @return the description after the change
     * @throws StreamException if the operation fails
     */
    public StreamInfo acceptLoss(String name, long sequence) {
        return call(() -> namespace.acceptLoss(name, sequence));
    }

    /**
     * {@linkplain #acceptLoss Accepts the loss} of all segments of a stream that are in the state {@code LOST}. It
     * abandons no further segment.
     *
     * @param name the name of the stream
     * @return the description after the change
     * @throws StreamException if the operation fails
     */
    public StreamInfo acceptLosses(String name) {
        return call(() -> namespace.acceptLosses(name));
    }

    /**
     * Opens a writer that is not {@linkplain WriterOptions#withOrdered ordered}. Waits up to 30 s for another owner to
     * release the stream.
     *
     * @param name the name of the stream
     * @return the writer
     * @throws StreamException {@code NotFound}, {@code SealedStream}, or {@code Owned} if another process keeps the
     *     stream
     */
    public LogWriter openWriter(String name) {
        return new LogWriter((RecoveringWriter) call(() -> namespace.openWriter(name)));
    }

    /**
     * Acquires ownership of a stream and opens a writer.
     *
     * @param name the name of the stream
     * @param options usually {@link WriterOptions#ORDERED}
     * @return the writer
     * @throws StreamException {@code NotFound}, {@code SealedStream}, or {@code Owned} if another process keeps the
     *     stream
     */
    public LogWriter openWriter(String name, WriterOptions options) {
        return new LogWriter((RecoveringWriter) call(() -> namespace.openWriter(name, options)));
    }

    /**
     * Waits as a standby until Daybook elects this process as the leader of a stream. That happens when the current
     * leader closes, or its lease expires. The wait has no timeout, and continues through outages that begin later.
     *
     * @param name the name of the stream
     * @return the leader's writer
     * @throws StreamException {@code NotFound}, {@code SealedStream}, or {@code Unavailable} if the stream cannot be looked up
     * @see #lead(String, LeaderOptions)
     */
    public LogWriter lead(String name) {
        return lead(name, LeaderOptions.ELECTION);
    }

    /**
     * Makes this process the leader of a stream. The leader's writer is {@linkplain WriterOptions#withOrdered ordered},
     * and all its operations fail once it has been replaced. Other writers are refused until it closes, unless they
     * {@linkplain WriterOptions#takingOver take the stream over}. The writer's {@link LogWriter#committedTail} is the
     * exact tail, and its {@link LogWriter#closed} reports a replacement.
     *
     * @param name the name of the stream
     * @param options Daybook's election, or the application's own term
     * @return the leader's writer
     * @throws StreamException {@code NotFound}, {@code SealedStream}, or {@code FenceRejected} if the stream has had a
     *     higher term
     */
    public LogWriter lead(String name, LeaderOptions options) {
        return new LogWriter((RecoveringWriter) call(() -> namespace.lead(name, options)));
    }

    /**
     * Opens a reader at the oldest record of a stream.
     *
     * @param name the name of the stream
     * @return the reader
     * @throws StreamException {@code NotFound} if there is no such stream
     */
    public LogReader openReader(String name) {
        return openReader(name, StartPosition.head());
    }

    /**
     * Opens a reader at a position.
     *
     * @param name the name of the stream
     * @param start the position of the first record to read
     * @return the reader
     * @throws StreamException {@code NotFound}, or {@code OffsetTruncated} or {@code OffsetBeyondTail} if the position
     *     is outside the stream
     */
    public LogReader openReader(String name, StartPosition start) {
        return openReader(name, start, ReaderOptions.DEFAULT);
    }

    /**
     * Opens a reader at a position, with options.
     *
     * @param name the name of the stream
     * @param start the position of the first record to read
     * @param options which missing records the reader skips
     * @return the reader
     * @throws StreamException {@code NotFound}, or {@code OffsetTruncated} or {@code OffsetBeyondTail} if the position
     *     is outside the stream
     */
    public LogReader openReader(String name, StartPosition start, ReaderOptions options) {
        LogStream stream = open(name);
        return new LogReader(stream, call(() -> stream.openReader(start, options)), null);
    }

    /**
     * Acquires a cursor and opens a reader at its committed offset. A new cursor starts at the oldest record. If
     * another consumer holds the cursor, waits until it is released or its lease expires.
     *
     * @param name the name of the stream
     * @param cursor the name of the cursor
     * @return a reader that can commit its position
     * @throws StreamException {@code NotFound}, or {@code OffsetTruncated} if the records at the cursor were deleted
     */
    public LogReader openReader(String name, String cursor) {
        return call(() -> namespace.openReader(name, cursor)).toBlocking();
    }

    /**
     * Acquires a cursor and opens a reader at its committed offset, with options for missing records.
     *
     * @param name the name of the stream
     * @param cursor the name of the cursor
     * @param options which missing records the reader skips
     * @return a reader that can commit its position
     * @throws StreamException {@code NotFound}, or {@code OffsetTruncated} if the records at the cursor were deleted
     *     and are not skipped
     */
    public LogReader openReader(String name, String cursor, ReaderOptions options) {
        return call(() -> namespace.openReader(name, cursor, options)).toBlocking();
    }

    /**
     * Acquires a cursor and opens a reader at its committed offset, with options such as auto-commit.
     *
     * @param name the name of the stream
     * @param cursor the name of the cursor
     * @param options how the cursor is acquired and committed, and where a new cursor starts
     * @return a reader that can commit its position
     * @throws StreamException {@code NotFound}, or {@code OffsetTruncated} if the records at the cursor were deleted
     *     and are not skipped
     */
    public LogReader openReader(String name, String cursor, ConsumerOptions options) {
        return call(() -> namespace.openReader(name, cursor, options)).toBlocking();
    }

    /**
     * Acquires a cursor without a reader, for committing arbitrary offsets or moving the cursor back. Creates the
     * cursor if it does not exist, and waits while another consumer holds it.
     *
     * @param name the name of the stream
     * @param cursor the name of the cursor
     * @param options the lease, and whether to take the cursor from a live holder
     * @return the cursor
     * @throws StreamException {@code NotFound} if there is no such stream
     */
    public StreamCursor openCursor(String name, String cursor, CursorOptions options) {
        return call(() -> namespace.openCursor(name, cursor, options));
    }

    /**
     * Lists the cursors of a stream.
     *
     * @param name the name of the stream
     * @return the cursors, sorted by name
     * @throws StreamException {@code NotFound} if there is no such stream
     */
    public List<CursorInfo> cursors(String name) {
        return call(() -> namespace.cursors(name));
    }

    /**
     * Deletes a cursor. If a consumer holds it, that consumer fails with {@code Deleted}.
     *
     * @param name the name of the stream
     * @param cursor the name of the cursor
     * @return true if the cursor existed
     * @throws StreamException {@code NotFound} if there is no such stream
     */
    public boolean deleteCursor(String name, String cursor) {
        return call(() -> namespace.deleteCursor(name, cursor));
    }

    /**
     * Registers a listener for changes to the set of stream names. The listener is called on an I/O thread soon after
     * streams are created, renamed or deleted, and sometimes without a change. It should list the streams again,
     * asynchronously.
     *
     * @param changed the listener
     * @return a handle that removes the listener when it is closed
     */
    public AutoCloseable watch(Runnable changed) {
        return namespace.watch(changed);
    }

    /** Returns the metrics of this connection; {@link Metrics#read} returns their current values. */
    public Metrics metrics() {
        return namespace.metrics();
    }

    /**
     * Closes the writers and readers, writes pending commits, releases the cursors and disconnects. It may be called
     * from any thread, including a shutdown hook; a read that is waiting then fails with {@code Closed}.
     */
    @Override
    public void close() {
        namespace.close();
    }
}
