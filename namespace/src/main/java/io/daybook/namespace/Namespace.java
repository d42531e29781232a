package io.daybook.namespace;

import io.daybook.base.Internal;
import io.daybook.base.metrics.Metrics;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.CursorOptions;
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
import io.daybook.stream.WriterOptions;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/**
 * A set of named streams. Each call resolves its name once, and sees every create, delete and rename that completed
 * before the call. A name can refer to another stream later; to apply several calls to the same stream, {@link #open}
 * it and use the {@link LogStream}.
 *
 * <p><b>Threads.</b> Safe from any thread. Futures complete on a loop and fail with {@link StreamException}; names that break the rules of {@link
 * StreamName} fail with Invalid.
 *
 * <p><b>Not for implementation by applications.</b> Daybook provides the implementations, and later releases add
 * methods. Default methods keep existing implementations working, but may only report that an operation is unsupported.
 */
public interface Namespace extends AutoCloseable {

    /** Makes a stream. Fails with AlreadyExists. */
    CompletableFuture<LogStream> create(String name, StreamConfig config);

    /** Makes a stream that is kept as the namespace's {@link #defaults} say. */
    default CompletableFuture<LogStream> create(String name) {
        return defaults().thenCompose(config -> create(name, config));
    }

    /** How streams are kept that are made without a configuration. */
    default CompletableFuture<StreamConfig> defaults() {
        return CompletableFuture.completedFuture(StreamConfig.DEFAULT);
    }

    /** Keeps streams so that are made from now on without a configuration. */
    default CompletableFuture<Void> setDefaults(StreamConfig next) {
        return unsupported("change how new streams are kept");
    }

    /** Finds a stream. Fails with NotFound. */
    CompletableFuture<LogStream> open(String name);

    /** Names that start with {@code prefix}, sorted; an empty prefix lists all. */
    CompletableFuture<List<String>> list(String prefix);

    /**
     * Lists the first {@code most} names that start with {@code prefix} and sort after {@code after}. An empty
     * {@code after} starts at the first name.
     */
    default CompletableFuture<List<String>> list(String prefix, String after, int most) {
        return list(prefix)
                .thenApply(all -> all.stream()
                        .filter(name -> name.compareTo(after) > 0)
                        .limit(most)
                        .toList());
    }

    /** Calls {@code changed} on a thread of the namespace soon after streams were made, renamed or deleted, and perhaps without that: list again. Ends when it is closed. */
    default AutoCloseable watch(Runnable changed) {
        throw new StreamException.Unsupported("this kind of namespace cannot be watched", null);
    }

    /**
     * Returns the {@linkplain StreamOwner#address addresses} of the processes that have this namespace open; that of a
     * proxy is its URL. Fails with Unsupported through a proxy.
     */
    default CompletableFuture<List<String>> processes() {
        return unsupported("tell who uses it");
    }

    /** Finds a stream by its id, under its current name. Fails with Deleted, and with Unsupported through a proxy. */
    default CompletableFuture<LogStream> find(StreamId id) {
        return unsupported("find streams by their identity");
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
        throw new StreamException.Unsupported("this kind of namespace cannot serve a proxy", null);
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

    /** The stream's record and its committed tail. Fails with NotFound. */
    CompletableFuture<StreamInfo> describe(String name);

    /**
     * Takes the name away, ends the owner's rights and fences the segments that are still open. Completes with the stream as it was. Its ledgers keep
     * their space until a janitor removes them: see docs/formats/stream-metadata.md. Fails with NotFound.
     */
    CompletableFuture<StreamInfo> delete(String name);

    /** Gives a stream another name; whoever has it open notices nothing. Fails with NotFound, AlreadyExists. */
    default CompletableFuture<Void> rename(String name, String next) {
        return unsupported("rename streams");
    }

    /** Keeps a stream otherwise from now on, such as {@code config -> config.withRetention(Retention.of(Duration.ofDays(7)))}. A writer notices when it is opened. */
    default CompletableFuture<StreamInfo> configure(String name, UnaryOperator<StreamConfig> change) {
        return unsupported("change how streams are kept");
    }

    /**
     * Lets everything before {@code before} go: readers cannot see it any more, and its ledgers are deleted, segment by segment, when those who read now have had time to finish.
     * Fails with OffsetBeyondTail, and changes nothing, if that has not been written yet.
     */
    default CompletableFuture<StreamInfo> truncate(String name, StartPosition before) {
        return unsupported("truncate streams");
    }

    /** Ends a stream for good: {@link StreamWriter#seal}, as its new owner. Fails with Owned if a live process has it. */
    default CompletableFuture<StreamInfo> seal(String name, WriterOptions options) {
        return open(name).thenCompose(stream -> stream.seal(options));
    }

    /**
     * Gives up segment {@code sequence} of a stream whose bookies are gone for good, so that the stream can be written again. Its offsets are lost; the ledger stays until the stream is truncated
     * behind them. If it was being written, its owner loses the stream.
     */
    default CompletableFuture<StreamInfo> forceClose(String name, long sequence) {
        return unsupported("give up segments");
    }

    /** Becomes the owner of a stream: {@link LogStream#openWriter}. */
    CompletableFuture<StreamWriter> openWriter(String name, WriterOptions options);

    /** As the other, failing if a live process owns the stream. */
    default CompletableFuture<StreamWriter> openWriter(String name) {
        return openWriter(name, WriterOptions.DEFAULT);
    }

    /** Reads a stream: {@link LogStream#openReader}. */
    CompletableFuture<StreamReader> openReader(String name, StartPosition start);

    /** As the other, with a choice of what to do about records that are gone. */
    default CompletableFuture<StreamReader> openReader(String name, StartPosition start, ReaderOptions options) {
        return unsupported("skip what is gone");
    }

    /** Acquires a cursor of a stream: see {@link LogStream#openCursor}. */
    default CompletableFuture<StreamCursor> openCursor(String name, String cursor, CursorOptions options) {
        return unsupported("keep cursors");
    }

    /** The stream's cursors, by their names. */
    default CompletableFuture<List<CursorInfo>> cursors(String name) {
        return unsupported("keep cursors");
    }

    /** Forgets a cursor; completes with whether there was one. */
    default CompletableFuture<Boolean> deleteCursor(String name, String cursor) {
        return unsupported("keep cursors");
    }

    /** What the writers and readers of this namespace count, and the clients below them. */
    default Metrics metrics() {
        return new Metrics(); // one that counts nothing has no meters
    }

    /**
     * Closes writers and readers, releases cursors, and waits for that for a limited time. It is idempotent, and may be
     * called from a shutdown hook. On an I/O thread it returns immediately, and closing continues in the background.
     */
    @Override
    void close();

    private static <T> CompletableFuture<T> unsupported(String what) {
        return CompletableFuture.failedFuture(
                new StreamException.Unsupported("this kind of namespace cannot " + what, null));
    }
}
