package io.daybook.migrate.copy;

import io.daybook.base.config.DataSize;
import io.daybook.migrate.source.Dlsn;
import io.daybook.stream.Retention;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.TxidMode;
import org.jspecify.annotations.Nullable;

/**
 * The durable state of a copy, which is stored in the properties of its stream.
 *
 * @param origin the URI of the namespace, followed by the name of the log
 * @param head the truncation point. It is stored before the stream is truncated, so an empty stream can be resumed.
 * @param verified the end of the records that have been compared with the log
 * @param cutover the end of the copied records once the stream belongs to the applications; otherwise null
 */
record CopyState(
        String origin,
        CopyMark head,
        CopyMark verified,
        @Nullable CopyMark cutover) {
    static final String ORIGIN = "distributedlog.log";
    static final String HEAD = "distributedlog.head";
    static final String VERIFIED = "distributedlog.verified";
    static final String CUTOVER = "distributedlog.cutover";
    static final String METADATA = "distributedlog.metadata";

    /** Returns the configuration of a new copy. It overrides the defaults that would refuse or delete copied records. */
    static StreamConfig newConfig(StreamConfig defaults, String origin, Dlsn head) {
        return defaults.toBuilder()
                .txidMode(TxidMode.APPLICATION)
                .retention(Retention.FOREVER)
                .fenceRequired(false)
                .recordSizeMax(larger(defaults.recordSizeMax(), StreamConfig.DEFAULT.recordSizeMax()))
                .batchSizeMax(larger(defaults.batchSizeMax(), StreamConfig.DEFAULT.batchSizeMax()))
                .build()
                .withProperty(ORIGIN, origin)
                .withProperty(HEAD, new CopyMark(defaults.initialOffset(), head).toString());
    }

    private static DataSize larger(DataSize first, DataSize second) {
        return first.bytes() < second.bytes() ? second : first;
    }

    static CopyState of(StreamInfo stream) {
        String origin = stream.config().properties().get(ORIGIN);
        CopyMark head = mark(stream.config(), HEAD);
        if (origin == null || head == null) {
            throw new CopyException("stream '%s' is not a copy of a DistributedLog log".formatted(stream.name()));
        }
        CopyMark verified = mark(stream.config(), VERIFIED);
        return new CopyState(
                origin, head, verified == null ? head : head.max(verified), mark(stream.config(), CUTOVER));
    }

    /** Sets a mark, unless another copier has stored a later one. */
    static StreamConfig advance(StreamConfig config, String key, CopyMark next) {
        CopyMark stored = mark(config, key);
        return config.withProperty(key, (stored == null ? next : stored.max(next)).toString());
    }

    private static @Nullable CopyMark mark(StreamConfig config, String key) {
        String text = config.properties().get(key);
        try {
            return text == null ? null : CopyMark.parse(text);
        } catch (IllegalArgumentException malformed) {
            throw new CopyException(
                    "the stream's property %s was changed; restore it: %s".formatted(key, malformed.getMessage()));
        }
    }
}
