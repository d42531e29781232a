package io.daybook.ledger.metadata;

import io.daybook.base.seam.MetaStore.Node;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How far the handling of a rollback has got. In a rollback, ZooKeeper is started from older files. Unlike the load of a backup, that holds
 * no stream, so the clients of streams do not use the metadata until the state is {@link #NONE} again. The format is described in
 * docs/internals/formats/metadata.md.
 */
public enum Rollback {
    /** No rollback is pending. */
    NONE,
    /** A bookie has found that the metadata lacks its latest heartbeat or ledger. */
    DETECTED,
    /** The restore has begun to hold the streams. */
    HOLDING,
    /** The streams of all known namespaces are held, and none has been released. */
    HELD;

    private static final String FIELD = "rollback";

    /** Reads the state from the node that stops garbage collection. A value of a later release counts as {@link #DETECTED}. */
    static Rollback decode(@Nullable Node restored) {
        Map<String, String> fields = restored == null ? null : NodeFields.parse(restored.data());
        String value = fields == null ? null : fields.get(FIELD);
        return value == null
                ? NONE
                : Arrays.stream(values())
                        .filter(each -> each.label().equals(value))
                        .findFirst()
                        .orElse(DETECTED);
    }

    byte[] encode() {
        return this == NONE ? new byte[0] : NodeFields.encode(Map.of(FIELD, label()));
    }

    private String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
