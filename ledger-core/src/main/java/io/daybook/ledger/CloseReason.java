package io.daybook.ledger;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How a ledger was closed. The reason is informational, and correctness does not depend on it. It is stored under
 * {@link #KEY} in the ledger's custom metadata, which Apache BookKeeper ignores and preserves.
 */
public enum CloseReason {
    /** The writer closed the ledger. */
    CLEAN,
    /** Ledger recovery determined the last entry and closed the ledger. */
    RECOVERED,
    /** An operator forced the ledger to close although some replicas were unavailable. */
    FORCED;

    /** The custom metadata key under which the reason is stored. */
    public static final String KEY = "daybook.close";

    private final byte[] text = name().toLowerCase(Locale.ROOT).getBytes(StandardCharsets.US_ASCII);

    /** Returns the name in lower case, as it is stored. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns the reason stored in a ledger's custom metadata, or null if it is absent or not recognized. */
    public static @Nullable CloseReason of(Map<String, byte[]> custom) {
        byte[] found = custom.get(KEY);
        for (CloseReason reason : values()) {
            if (Arrays.equals(reason.text, found)) {
                return reason;
            }
        }
        return null;
    }

    /** Stores this reason in custom metadata. */
    void putInto(Map<String, byte[]> custom) {
        custom.put(KEY, text);
    }
}
