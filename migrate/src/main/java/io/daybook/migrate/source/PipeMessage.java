package io.daybook.migrate.source;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A message to or from the reader process. It is either built with the {@code put} methods or parsed with the {@code
 * get} methods. Both processes run the same jar, so the format has no version. Not thread-safe.
 */
public final class PipeMessage {
    /** Starts every message, so that other output of the JVM is not mistaken for one. */
    private static final int MAGIC = 0x44424d47;

    /** The type of a message, with its fields and those of its result. */
    public enum Type {
        /** No fields. The result has no fields. */
        CONNECT,
        /** No fields. The result is the names of all logs. */
        LIST,
        /** A name. The result is a {@link SourceLog}. */
        DESCRIBE,
        /** The id of a new scan, a serialized segment and a position. The result is the first {@link SourcePage}. */
        OPEN,
        /** The id of a scan. The result is its next page. A scan closes itself after a failure or its last page. */
        NEXT,
        /** The id of a scan. The result has no fields. */
        CLOSE,
        RESULT,
        /** A {@link SourceException}. */
        FAILURE
    }

    private final Type type;
    private final long id;
    private ByteBuffer body;

    /** Creates an empty message. A response has the id of its request. */
    public PipeMessage(Type type, long id) {
        this(type, id, new byte[0]);
    }

    private PipeMessage(Type type, long id, byte[] body) {
        this.type = type;
        this.id = id;
        this.body = ByteBuffer.wrap(body);
    }

    /** Reads the next message. Throws {@code EOFException} if the other process has exited. */
    public static PipeMessage readFrom(DataInputStream in) throws IOException {
        if (in.readInt() != MAGIC) {
            throw new IOException("it wrote other data to standard output; remove JVM options that print there");
        }
        PipeMessage message = new PipeMessage(Type.valueOf(in.readUTF()), in.readLong(), new byte[in.readInt()]);
        in.readFully(message.body.array());
        return message;
    }

    /** Writes and flushes this message. Several threads may share {@code out}. */
    public void writeTo(DataOutputStream out) throws IOException {
        synchronized (out) {
            out.writeInt(MAGIC);
            out.writeUTF(type.name());
            out.writeLong(id);
            out.writeInt(body.position());
            out.write(body.array(), 0, body.position());
            out.flush();
        }
    }

    public Type type() {
        return type;
    }

    public long id() {
        return id;
    }

    public PipeMessage putLog(SourceLog log) {
        putList(
                log.segments(),
                segment -> putLong(segment.sequence())
                        .putLong(segment.ledger())
                        .putBoolean(segment.open())
                        .putDlsn(segment.head())
                        .putDlsn(segment.last())
                        .putLong(segment.lastTxid())
                        .putLong(segment.records())
                        .putText(segment.serialized()));
        putList(log.subscribers().entrySet(), each -> putText(each.getKey()).putDlsn(each.getValue()));
        return putBoolean(log.locked()).putText(log.metadata());
    }

    SourceLog getLog() {
        List<SourceSegment> segments = getList(() -> new SourceSegment(
                getLong(), getLong(), getBoolean(), getDlsn(), getDlsn(), getLong(), (int) getLong(), getText()));
        Map<String, Dlsn> subscribers = new TreeMap<>();
        for (long left = getLong(); left > 0; left--) {
            subscribers.put(getText(), getDlsn());
        }
        return new SourceLog(segments, subscribers, getBoolean(), getText());
    }

    public PipeMessage putPage(SourcePage page) {
        // One allocation holds the five numbers of each record and of the page, and the payloads.
        int fields = 5 * Long.BYTES;
        reserve(fields
                + page.records().stream()
                        .mapToInt(record -> fields + record.payload().length)
                        .sum());
        putList(
                page.records(),
                record -> putDlsn(record.dlsn()).putLong(record.txid()).putBytes(record.payload()));
        Dlsn end = page.end();
        return end == null ? putBoolean(false) : putBoolean(true).putDlsn(end);
    }

    SourcePage getPage() {
        return new SourcePage(
                getList(() -> new SourceRecord(getDlsn(), getLong(), getBytes())), getBoolean() ? getDlsn() : null);
    }

    public PipeMessage putFailure(SourceException failure) {
        return putText(failure.kind().name()).putText(String.valueOf(failure.getMessage()));
    }

    SourceException getFailure() {
        return new SourceException(SourceException.Kind.valueOf(getText()), getText());
    }

    public PipeMessage putNames(Collection<String> names) {
        putList(names, this::putText);
        return this;
    }

    List<String> getNames() {
        return getList(this::getText);
    }

    PipeMessage putDlsn(Dlsn dlsn) {
        return putLong(dlsn.segment()).putLong(dlsn.entry()).putLong(dlsn.slot());
    }

    public Dlsn getDlsn() {
        return new Dlsn(getLong(), getLong(), getLong());
    }

    PipeMessage putText(String text) {
        return putBytes(text.getBytes(UTF_8));
    }

    public String getText() {
        return new String(getBytes(), UTF_8);
    }

    PipeMessage putLong(long value) {
        reserve(Long.BYTES).putLong(value);
        return this;
    }

    public long getLong() {
        return body.getLong();
    }

    private PipeMessage putBoolean(boolean value) {
        return putLong(value ? 1 : 0);
    }

    private boolean getBoolean() {
        return getLong() != 0;
    }

    private PipeMessage putBytes(byte[] bytes) {
        putLong(bytes.length).reserve(bytes.length).put(bytes);
        return this;
    }

    private byte[] getBytes() {
        byte[] bytes = new byte[(int) getLong()];
        body.get(bytes);
        return bytes;
    }

    private <T> void putList(Collection<T> values, Consumer<T> putOne) {
        putLong(values.size());
        values.forEach(putOne);
    }

    private <T> List<T> getList(Supplier<T> getOne) {
        int size = (int) getLong();
        List<T> values = new ArrayList<>(size);
        while (values.size() < size) {
            values.add(getOne.get());
        }
        return values;
    }

    private ByteBuffer reserve(int bytes) {
        if (body.remaining() < bytes) {
            body = ByteBuffer.allocate(2 * body.position() + bytes).put(body.flip());
        }
        return body;
    }
}
