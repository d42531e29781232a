package io.daybook.namespace;

import io.daybook.base.Internal;
import io.daybook.base.exec.Futures;
import io.daybook.base.metrics.Metrics;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LeaderOptions;
import io.daybook.stream.LeaderSession;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.TxidRange;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.memory.ClientMemory;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/**
 * An asynchronous connection to a namespace, which is a set of named streams in a cluster. Get one from {@link
 * Daybook#connectAsync} or {@link Daybook#namespace}. It has the same calls and guarantees as {@link Daybook}; in
 * particular, its writers continue after an outage as described in {@link LogWriter}.
 *
 * <p>Each call resolves its name once, and sees every create, delete and rename that completed before the call. A name
 * can refer to another stream later; to apply several calls to the same stream, use {@link #open}.
 *
 * <p><b>Threads.</b> All methods are thread-safe. Futures complete on an I/O thread, so their callbacks must not block.
 *
 * <p><b>Failures.</b> Futures fail with a {@link StreamException}. In addition to the failures that a method lists, it
 * can fail with {@code Invalid} if a name is not a valid {@link StreamName}, with {@code Unavailable} during an outage,
 * and with {@code Closed} after {@link #close}.
 *
 * <p><b>Not for implementation by applications.</b> Daybook provides the implementations, and later releases add
 * methods. Default methods keep existing implementations working, but may only report that an operation is unsupported.
 */
public interface Namespace extends AutoCloseable {

    /**
     * Creates a stream.
     *
     * @param name the name of the stream
     * @param config the configuration of the stream
     * @return a future with a handle for the new stream. It fails with {@code AlreadyExists} if the name is taken.
     */
    CompletableFuture<LogStream> create(String name, StreamConfig config);

    /**
     * Creates a stream with the namespace's {@linkplain #defaults default configuration}.
     *
     * @param name the name of the stream
     * @return a future with a handle for the new stream. It fails with {@code AlreadyExists} if the name is taken.
     */
    default CompletableFuture<LogStream> create(String name) {
        return defaults().thenCompose(config -> create(name, config));
    }

    /**
     * Creates a stream with the namespace's {@linkplain #defaults default configuration}, unless it exists.
     *
     * @param name the name of the stream
     * @return a future with true if this call created the stream
     */
    default CompletableFuture<Boolean> createIfMissing(String name) {
        return wasCreated(create(name));
    }

    /**
     * Creates a stream unless it exists. The configuration of an existing stream is not changed.
     *
     * @param name the name of the stream
     * @param config the whole configuration of a new stream; the namespace's {@linkplain #defaults defaults} do not apply
     * @return a future with true if this call created the stream
     */
    default CompletableFuture<Boolean> createIfMissing(String name, StreamConfig config) {
        return wasCreated(create(name, config));
    }

    /**
     * Creates a stream from the namespace's {@linkplain #defaults default configuration}, unless it exists. The
     * configuration of an existing stream is not changed.
     *
     * @param name the name of the stream
     * @param change computes the configuration of a new stream from the defaults; it runs once, on an I/O thread
     * @return a future with true if this call created the stream
     */
    default CompletableFuture<Boolean> createIfMissing(String name, UnaryOperator<StreamConfig> change) {
        Objects.requireNonNull(change, "change must not be null");
        return wasCreated(defaults().thenCompose(config -> create(name, change.apply(config))));
    }

    /**
     * Reads the default configuration of new streams in this namespace.
     *
     * @return a future with the configuration, which is {@link StreamConfig#DEFAULT} unless it was changed
     */
    default CompletableFuture<StreamConfig> defaults() {
        return CompletableFuture.completedFuture(StreamConfig.DEFAULT);
    }

    /**
     * Sets the default configuration of new streams in this namespace. Existing streams are not changed.
     *
     * @param next the configuration of streams that are created without one
     * @return a future that completes when the defaults are stored
     */
    default CompletableFuture<Void> setDefaults(StreamConfig next) {
        return unsupported("set the default stream configuration");
    }

    /**
     * Looks up a stream, for applying several calls to the same stream even if its name is reused.
     *
     * @param name the name of the stream
     * @return a future with a handle for the stream. It fails with {@code NotFound} if there is no such stream.
     */
    CompletableFuture<LogStream> open(String name);

    /**
     * Looks up a stream by its id.
     *
     * @param id the id of the stream
     * @return a future with a handle with the current name of the stream. It fails with {@code Deleted} if there is no
     *     such stream, or {@code Unsupported} through a proxy.
     */
    default CompletableFuture<LogStream> find(StreamId id) {
        return unsupported("find a stream by its id");
    }

    /**
     * Lists the names of streams.
     *
     * @param prefix the start of the names; the empty string matches all streams
     * @return a future with the names in sorted order
     */
    CompletableFuture<List<String>> list(String prefix);

    /**
     * Lists one page of the names of streams.
     *
     * @param prefix the start of the names; the empty string matches all streams
     * @param after the last name of the previous page, or the empty string for the first page
     * @param most the maximum number of names, at least 1
     * @return a future with the names in sorted order
     */
    default CompletableFuture<List<String>> list(String prefix, String after, int most) {
        return list(prefix)
                .thenApply(all -> all.stream()
                        .filter(name -> name.compareTo(after) > 0)
                        .limit(most)
                        .toList());
    }

    /**
     * Lists the processes that are connected directly to this namespace.
     *
     * @return a future with their {@linkplain StreamOwner#address addresses}; a proxy's address is its URL. It fails
     *     with {@code Unsupported} through a proxy.
     */
    default CompletableFuture<List<String>> processes() {
        return unsupported("list its processes");
    }

    /**
     * Reads the configuration, owner, head, tail and segments of a stream.
     *
     * @param name the name of the stream
     * @return a future with the description of the stream. It fails with {@code NotFound} if there is no such stream.
     */
    CompletableFuture<StreamInfo> describe(String name);

    /**
     * Finds the first and the last transaction id of a stream; see {@link LogStream#txids}.
     *
     * @param name the name of the stream
     * @return a future with the txids. It fails with {@code NotFound} if there is no such stream.
     */
    default CompletableFuture<TxidRange> txids(String name) {
        return Waiting.compose(open(name), LogStream::txids, unused -> {});
    }

    /**
     * Deletes a stream and fences its writer. The name is free immediately, and a janitor frees the disk space later.
     *
     * @param name the name of the stream
     * @return a future with the last description of the stream. It fails with {@code NotFound} if there is no such
     *     stream.
     */
    CompletableFuture<StreamInfo> delete(String name);

    /**
     * Renames a stream. Open writers, readers and cursors are not affected.
     *
     * @param name the name of the stream
     * @param next the new name
     * @return a future that completes when the stream is renamed. It fails with {@code NotFound} if there is no such
     *     stream, or {@code AlreadyExists} if the new name is taken.
     */
    default CompletableFuture<Void> rename(String name, String next) {
        return unsupported("rename streams");
    }

    /**
     * Changes the configuration of a stream. An open writer applies the change within seconds. Turning compaction on
     * {@linkplain StreamConfig#withCompaction removes the retention limits} that {@code change} does not set.
     *
     * @param name the name of the stream
     * @param change computes the new configuration from the current one, such as {@code config ->
     *     config.withCodec(Codec.ZSTD)}; it runs once, on an I/O thread
     * @return a future with the description after the change. It fails with {@code NotFound} if there is no such
     *     stream. It fails with {@code Invalid} and has no effect if another request has changed the configuration
     *     meanwhile; the caller may then retry.
     */
    default CompletableFuture<StreamInfo> configure(String name, UnaryOperator<StreamConfig> change) {
        return unsupported("configure streams");
    }

    /**
     * Deletes the records before a position. They become unreadable immediately. A janitor frees their disk space
     * later, in whole segments.
     *
     * @param name the name of the stream
     * @param before the position of the first record to keep
     * @return a future with the description after the truncation. It fails with {@code OffsetBeyondTail} if the
     *     position is after the tail.
     */
    default CompletableFuture<StreamInfo> truncate(String name, StartPosition before) {
        return unsupported("truncate streams");
    }

    /**
     * Seals a stream, so that no record can ever be appended again. Waits up to 30 s for another owner to release it.
     *
     * @param name the name of the stream
     * @return a future with the description of the sealed stream. It fails with {@code Owned} if another process keeps
     *     the stream.
     */
    default CompletableFuture<StreamInfo> seal(String name) {
        return seal(name, Waiting.WAIT_FOR_OWNER);
    }

    /**
     * Acquires ownership of a stream and seals it, so that no record can ever be appended again.
     *
     * @param name the name of the stream
     * @param options what to do if the stream has another owner
     * @return a future with the description of the sealed stream. It fails with {@code Owned} if another process keeps
     *     the stream.
     */
    default CompletableFuture<StreamInfo> seal(String name, WriterOptions options) {
        return open(name).thenCompose(stream -> stream.seal(options));
    }

    /**
     * Marks a segment whose bookies are permanently gone as lost, so that the stream can be written again. The records
     * of the segment are lost. Its ledger is kept until the stream is truncated past it. If the segment is being
     * written, the writer loses the stream.
     *
     * @param name the name of the stream
     * @param sequence the {@linkplain StreamInfo.Segment#sequence sequence number} of the segment
     * @return a future with the description after the change
     */
    default CompletableFuture<StreamInfo> forceClose(String name, long sequence) {
        return unsupported("force-close segments");
    }

    /**
     * Marks a segment as lost, as {@link #forceClose} does, and accepts that loss. Kafka consumers and readers that
     * accept holes then pass the segment; see {@link LogStream#acceptLoss}.
     *
     * @param name the name of the stream
     * @param sequence the {@linkplain StreamInfo.Segment#sequence sequence number} of the segment, which may be lost
     *     already
     * @return a future with the description after the change
     */
    default CompletableFuture<StreamInfo> acceptLoss(String name, long sequence) {
        return unsupported("accept losses");
    }

    /**
     * {@linkplain #acceptLoss Accepts the loss} of all segments of a stream that are in the state {@code LOST}. It
     * abandons no further segment.
     *
     * @param name the name of the stream
     * @return a future with the description after the change
     */
    default CompletableFuture<StreamInfo> acceptLosses(String name) {
        return unsupported("accept losses");
    }

    /**
     * Opens a writer that is not {@linkplain WriterOptions#withOrdered ordered}. Waits up to 30 s for another owner to
     * release the stream. A namespace from a deprecated entry point does not wait.
     *
     * @param name the name of the stream
     * @return a future with the writer. It fails with {@code NotFound}, {@code SealedStream}, or {@code Owned} if
     *     another process keeps the stream.
     */
    default CompletableFuture<StreamWriter> openWriter(String name) {
        return openWriter(name, WriterOptions.DEFAULT);
    }

    /**
     * Acquires ownership of a stream and opens a writer.
     *
     * @param name the name of the stream
     * @param options usually {@link WriterOptions#ORDERED}
     * @return a future with the writer. It fails with {@code NotFound}, {@code SealedStream}, or {@code Owned} if
     *     another process keeps the stream. It fails with {@code OwnershipLost} if another writer takes the stream over
     *     before this one is ready.
     */
    CompletableFuture<StreamWriter> openWriter(String name, WriterOptions options);

    /**
     * Waits as a standby until Daybook elects this client as the leader of a stream.
     *
     * @param name the name of the stream
     * @return a future with the leader's writer; cancel it to stop waiting
     * @see #lead(String, LeaderOptions)
     */
    default CompletableFuture<StreamWriter> lead(String name) {
        return lead(name, LeaderOptions.ELECTION);
    }

    /**
     * Makes this client the leader of a stream. The leader's writer is {@linkplain WriterOptions#withOrdered ordered},
     * and all its operations fail once it has been replaced. Other writers are refused until it closes, unless they
     * {@linkplain WriterOptions#takingOver take the stream over}. The writer's {@link StreamWriter#committedTail} is the
     * exact tail, and its {@link StreamWriter#closed} reports a replacement.
     *
     * @param name the name of the stream
     * @param options Daybook's election, which also waits through outages that begin later, or the application's own term
     * @return a future with the leader's writer; cancel it to stop waiting. It fails with {@code NotFound} or {@code
     *     SealedStream}, and with {@code FenceRejected} if the stream has had a higher term.
     */
    default CompletableFuture<StreamWriter> lead(String name, LeaderOptions options) {
        Objects.requireNonNull(options, "options must not be null; use LeaderOptions.ELECTION");
        return Waiting.compose(
                open(name),
                stream -> Waiting.<LeaderSession, StreamWriter>map(
                        stream.campaign(options),
                        session -> RecoveringWriter.ofLeader(stream, session, memory().newWriter()),
                        StreamWriter::close),
                StreamWriter::close);
    }

    /**
     * Returns the elections that a proxy holds for its clients.
     *
     * @hidden
     */
    @Internal
    default Elections elections() {
        throw new StreamException.Unsupported("this Namespace implementation cannot serve a proxy", null);
    }

    /**
     * Opens a reader at the oldest record of a stream.
     *
     * @param name the name of the stream
     * @return a future with the reader. It fails with {@code NotFound} if there is no such stream.
     */
    default CompletableFuture<StreamReader> openReader(String name) {
        return openReader(name, StartPosition.head());
    }

    /**
     * Opens a reader at a position.
     *
     * @param name the name of the stream
     * @param start the position of the first record to read
     * @return a future with the reader. It fails with {@code NotFound}, or {@code OffsetTruncated} or {@code
     *     OffsetBeyondTail} if the position is outside the stream.
     */
    CompletableFuture<StreamReader> openReader(String name, StartPosition start);

    /**
     * Opens a reader at a position, with options.
     *
     * @param name the name of the stream
     * @param start the position of the first record to read
     * @param options which missing records the reader skips
     * @return a future with the reader. It fails with {@code NotFound}, or {@code OffsetTruncated} or {@code
     *     OffsetBeyondTail} if the position is outside the stream.
     */
    default CompletableFuture<StreamReader> openReader(String name, StartPosition start, ReaderOptions options) {
        return unsupported("skip missing records");
    }

    /**
     * Acquires a cursor and opens a reader at its committed offset. A new cursor starts at the oldest record. If
     * another consumer holds the cursor, waits until it is released or its lease expires.
     *
     * @param name the name of the stream
     * @param cursor the name of the cursor
     * @return a future with a reader that can commit its position. It fails with {@code NotFound}, or {@code
     *     OffsetTruncated} if the records at the cursor were deleted.
     */
    default CompletableFuture<CursorReader> openReader(String name, String cursor) {
        return openReader(name, cursor, ConsumerOptions.DEFAULT);
    }

    /**
     * Acquires a cursor and opens a reader at its committed offset, with options for missing records.
     *
     * @param name the name of the stream
     * @param cursor the name of the cursor
     * @param options which missing records the reader skips
     * @return a future with a reader that can commit its position. It fails with {@code NotFound}, or {@code
     *     OffsetTruncated} if the records at the cursor were deleted and are not skipped.
     */
    default CompletableFuture<CursorReader> openReader(String name, String cursor, ReaderOptions options) {
        return openReader(name, cursor, ConsumerOptions.DEFAULT.withReader(options));
    }

    /**
     * Acquires a cursor and opens a reader at its committed offset, with options such as auto-commit.
     *
     * @param name the name of the stream
     * @param cursor the name of the cursor
     * @param options how the cursor is acquired and committed, and where a new cursor starts
     * @return a future with a reader that can commit its position. It fails with {@code NotFound}, or {@code
     *     OffsetTruncated} if the records at the cursor were deleted and are not skipped.
     */
    default CompletableFuture<CursorReader> openReader(String name, String cursor, ConsumerOptions options) {
        return CursorReader.open(open(name), cursor, options);
    }

    /**
     * Acquires a cursor without a reader, for committing arbitrary offsets or moving the cursor back. Creates the
     * cursor if it does not exist, and waits while another consumer holds it.
     *
     * @param name the name of the stream
     * @param cursor the name of the cursor
     * @param options the lease, and whether to take the cursor from a live holder
     * @return a future with the cursor. It fails with {@code NotFound} if there is no such stream.
     */
    default CompletableFuture<StreamCursor> openCursor(String name, String cursor, CursorOptions options) {
        return unsupported("open cursors");
    }

    /**
     * Lists the cursors of a stream.
     *
     * @param name the name of the stream
     * @return a future with the cursors, sorted by name. It fails with {@code NotFound} if there is no such stream.
     */
    default CompletableFuture<List<CursorInfo>> cursors(String name) {
        return unsupported("list cursors");
    }

    /**
     * Deletes a cursor. If a consumer holds it, that consumer fails with {@code Deleted}.
     *
     * @param name the name of the stream
     * @param cursor the name of the cursor
     * @return a future with true if the cursor existed. It fails with {@code NotFound} if there is no such stream.
     */
    default CompletableFuture<Boolean> deleteCursor(String name, String cursor) {
        return unsupported("delete cursors");
    }

    /**
     * Registers a listener for changes to the set of stream names. The listener is called on an I/O thread soon after
     * streams are created, renamed or deleted, and sometimes without a change. It should list the streams again,
     * asynchronously.
     *
     * @param changed the listener
     * @return a handle that removes the listener when it is closed
     */
    default AutoCloseable watch(Runnable changed) {
        throw new StreamException.Unsupported("this Namespace implementation cannot be watched", null);
    }

    /**
     * Returns a handle for a stream whose id the caller knows, without checking that it exists or has this name.
     *
     * @param nameVersion if present, the handle renames, configures and deletes cursors only while the name has this
     *     version, and otherwise fails with ConditionFailed and the current version. The version changes with each of
     *     these operations and with a delete, so a duplicate of a request has no effect.
     * @hidden
     */
    @Internal
    default LogStream stream(String name, StreamId id, OptionalLong nameVersion) {
        throw new StreamException.Unsupported("this Namespace implementation cannot serve a proxy", null);
    }

    /**
     * Creates a stream if its name has the given version. See {@link #stream}.
     *
     * @hidden
     */
    @Internal
    default CompletableFuture<LogStream> createAtVersion(String name, StreamConfig config, OptionalLong nameVersion) {
        return unsupported("serve a proxy");
    }

    /**
     * Returns the streams in which Daybook keeps its own state.
     *
     * @hidden
     */
    @Internal
    default SystemStreams systemStreams() {
        throw new StreamException.Unsupported("system streams need a direct connection to the metadata store", null);
    }

    /**
     * Returns the cache of a proxy. The first call starts watching the whole namespace.
     *
     * @hidden
     */
    @Internal
    default MetadataCache cache() {
        throw new StreamException.Unsupported("the cache needs a direct connection to the metadata store", null);
    }

    /**
     * Returns the view of the streams as Kafka topics.
     *
     * @hidden
     */
    @Internal
    default Topics topics() {
        throw new StreamException.Unsupported("topics need a direct connection to the metadata store", null);
    }

    /**
     * Returns the registrations of the processes that are connected directly to this namespace.
     *
     * @hidden
     */
    @Internal
    default ProcessRegistry registry() {
        throw new StreamException.Unsupported("the registry needs a direct connection to the metadata store", null);
    }

    /**
     * Checks whether enough bookies for an append respond to this process.
     *
     * @hidden
     */
    @Internal
    default CompletableFuture<Boolean> reachesBookies() {
        return unsupported("check the bookies");
    }

    /**
     * Checks whether there are enough bookies to create a stream's next segment. A new owner needs a new segment,
     * whereas the current owner can continue without the metadata store. Fails with Deleted, or with Unavailable unless
     * the metadata store responds promptly.
     *
     * @hidden
     */
    @Internal
    default CompletableFuture<Boolean> canOpenSegment(StreamId stream) {
        return unsupported("check the bookies");
    }

    /**
     * Sets whether this process is cut off from the bookies. While it is, open writers fail with Unavailable and
     * release their streams, and so do attempts to open a writer.
     *
     * @hidden
     */
    @Internal
    default void setCutOff(boolean cutOff) {
        throw new StreamException.Unsupported("this Namespace implementation cannot serve a proxy", null);
    }

    /** Returns the metrics of this connection; {@link Metrics#read} returns their current values. */
    default Metrics metrics() {
        return new Metrics();
    }

    /**
     * Closes the writers and readers, writes pending commits, releases the cursors and disconnects. It blocks for a
     * limited time, is idempotent, and may be called from a shutdown hook. On an I/O thread it returns immediately, and
     * closing continues in the background.
     */
    @Override
    void close();

    private static CompletableFuture<Boolean> wasCreated(CompletableFuture<LogStream> creation) {
        return Waiting.unwrapped(creation.thenApply(stream -> true)
                .exceptionallyCompose(Futures.on(
                        StreamException.AlreadyExists.class, exists -> CompletableFuture.completedFuture(false))));
    }

    private static <T> CompletableFuture<T> unsupported(String operation) {
        return CompletableFuture.failedFuture(
                new StreamException.Unsupported("this Namespace implementation cannot " + operation, null));
    }

    /**
     * Returns this client's memory budget, which its readers and the appends of its writers share.
     *
     * @hidden
     */
    @Internal
    default ClientMemory memory() {
        return ClientMemory.ofHeap();
    }
}
