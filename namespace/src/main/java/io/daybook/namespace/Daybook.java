package io.daybook.namespace;

import static io.daybook.namespace.Waiting.await;

import io.daybook.base.metrics.Metrics;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;

/**
 * A connection to a cluster, with blocking calls:
 *
 * <pre>{@code
 * try (Daybook daybook = Daybook.connect("zk+hierarchical://127.0.0.1:2181/ledgers")) {
 *     daybook.createIfMissing("greetings");
 *     try (LogWriter writer = daybook.openWriter("greetings")) {
 *         writer.append("hello");
 *     }
 *     try (LogReader reader = daybook.openReader("greetings")) {
 *         reader.toTail().forEach(record -> System.out.println(record.text()));
 *     }
 * }
 * }</pre>
 *
 * <p>{@link #async()} offers the same operations with futures. Calls fail with {@link StreamException}, which says
 * whether the operation may have taken effect, and what to do.
 *
 * <p><b>Threads.</b> Safe from any thread, except the I/O threads that run the callbacks of futures.
 */
public final class Daybook implements AutoCloseable {
    private static final WriterOptions WAIT_FOR_OWNER = WriterOptions.waiting(Duration.ofSeconds(30));

    private final Namespace namespace;
    private final Set<LogReader> consumers = ConcurrentHashMap.newKeySet();

    private Daybook(Namespace namespace) {
        this.namespace = namespace;
    }

    /**
     * Connects to a cluster, either directly, as with {@code zk+hierarchical://127.0.0.1:2181/ledgers}, or through a
     * proxy, as with {@code daybook://HOST:PORT}.
     */
    public static Daybook connect(String uri) {
        return connect(uri, Map.of());
    }

    /**
     * Connects to a cluster with settings that are named as in the configuration file, such as
     * {@code Map.of("client.placement.policy", "rack-aware")}.
     *
     * @throws IllegalArgumentException if no client on the class path supports the URI, or a setting is invalid
     */
    public static Daybook connect(String uri, Map<?, ?> settings) {
        return of(await(NamespaceProviders.find(uri).connect(uri, settings)));
    }

    /** Wraps a namespace with blocking calls. {@link #close} closes the namespace. */
    public static Daybook of(Namespace namespace) {
        return new Daybook(namespace);
    }

    /** Returns the metrics of this connection; {@link Metrics#read} returns their current values. */
    public Metrics metrics() {
        return namespace.metrics();
    }

    /** Returns the asynchronous API of this connection. */
    public Namespace async() {
        return namespace;
    }

    /** Creates a stream. Fails with AlreadyExists. */
    public void create(String stream, StreamConfig config) {
        await(namespace.create(stream, config));
    }

    /** Creates a stream with the {@linkplain Namespace#defaults defaults}; returns false if it exists already. */
    public boolean createIfMissing(String stream) {
        try {
            await(namespace.create(stream));
            return true;
        } catch (StreamException.AlreadyExists exists) {
            return false;
        }
    }

    /** Returns the sorted names that start with {@code prefix}; an empty prefix matches all streams. */
    public List<String> list(String prefix) {
        return await(namespace.list(prefix));
    }

    /** Returns a stream's configuration, head, tail and segments. Fails with NotFound. */
    public StreamInfo describe(String stream) {
        return await(namespace.describe(stream));
    }

    /** Changes the configuration of a stream; see {@link Namespace#configure}. */
    public StreamInfo configure(String stream, UnaryOperator<StreamConfig> change) {
        return await(namespace.configure(stream, change));
    }

    /** Deletes the records before a position; see {@link Namespace#truncate}. */
    public StreamInfo truncate(String stream, StartPosition before) {
        return await(namespace.truncate(stream, before));
    }

    /** Renames a stream; see {@link Namespace#rename}. */
    public void rename(String stream, String next) {
        await(namespace.rename(stream, next));
    }

    /** Seals a stream permanently. Waits up to 30 s for another owner to release it. */
    public StreamInfo seal(String stream) {
        return await(namespace.seal(stream, WAIT_FOR_OWNER));
    }

    /** Deletes a stream; see {@link Namespace#delete}. */
    public void delete(String stream) {
        await(namespace.delete(stream));
    }

    /** Opens a writer. Waits up to 30 s for another owner to release the stream, and then fails with Owned. */
    public LogWriter openWriter(String stream) {
        return openWriter(stream, WAIT_FOR_OWNER);
    }

    /** Opens a writer, with options that say what to do if the stream has another owner. */
    public LogWriter openWriter(String stream, WriterOptions options) {
        LogStream found = await(namespace.open(stream));
        return new LogWriter(found, await(found.openWriter(options)), options);
    }

    /** Opens a reader at the oldest record of a stream. */
    public LogReader openReader(String stream) {
        return openReader(stream, StartPosition.head());
    }

    /** Opens a reader at a position. */
    public LogReader openReader(String stream, StartPosition start) {
        return openReader(stream, start, ReaderOptions.DEFAULT);
    }

    /** Opens a reader at a position, with options that say which missing records it skips. */
    public LogReader openReader(String stream, StartPosition start, ReaderOptions options) {
        LogStream found = await(namespace.open(stream));
        return new LogReader(found, await(found.openReader(start, options)), null);
    }

    /**
     * Opens a reader at the offset of a cursor, which {@link LogReader#commit} moves. A new cursor starts at the oldest
     * record. If another consumer holds the cursor, this call waits until it is released or its lease expires.
     */
    public LogReader openReader(String stream, String cursor) {
        return openReader(stream, cursor, ConsumerOptions.DEFAULT);
    }

    /** Opens a reader at the offset of a cursor, with options that say which missing records it skips. */
    public LogReader openReader(String stream, String cursor, ReaderOptions options) {
        return openReader(stream, cursor, ConsumerOptions.DEFAULT.withReader(options));
    }

    /** Opens a reader at the offset of a cursor, with options such as auto-commit and the start of a new cursor. */
    public LogReader openReader(String stream, String cursor, ConsumerOptions options) {
        LogStream found = await(namespace.open(stream));
        StreamCursor held = await(found.openCursor(cursor, options.cursor()));
        StreamReader reader;
        try {
            reader = await(found.openReader(StartPosition.offset(held.offset()), options.reader()));
        } catch (RuntimeException unopened) {
            held.close();
            throw unopened;
        }
        Committer committer = new Committer(held, options);
        LogReader consumer = new LogReader(found, reader, committer);
        committer.watch(reader::close);
        consumers.add(consumer);
        held.closed().whenComplete((released, failure) -> consumers.remove(consumer));
        return consumer;
    }

    /**
     * Closes writers, readers and connections, completes pending commits, and releases cursors. It may be called from
     * any thread, including a shutdown hook; a read that is waiting then fails with Closed.
     */
    @Override
    public void close() {
        consumers.forEach(LogReader::prepareClose);
        namespace.close();
    }
}
