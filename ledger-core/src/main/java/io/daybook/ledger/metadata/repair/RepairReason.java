package io.daybook.ledger.metadata.repair;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The reason why a bookie is listed in a ledger's under-replication mark (R77a). */
public enum RepairReason {
    /** The bookie is no longer registered. */
    GONE("is no longer registered"),
    /** The bookie lacks some entries, because a writer continued without it or a reader did not find them there. */
    INCOMPLETE("lacks entries"),
    /** The bookie has entries that it cannot read, or whose checksums are wrong. */
    DAMAGED("has unreadable entries"),
    /** The bookie is in the same zone or rack as other copies, although a better placement is available. */
    CROWDED("shares a zone or rack with other copies"),
    /** An operator is draining the bookie. */
    LEAVING("is being drained");

    private final String description;

    RepairReason(String description) {
        this.description = description;
    }

    /** Returns a phrase that follows the bookie's name in a message. */
    public String description() {
        return description;
    }

    /** Returns the name that is stored in metadata. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns the reason with the given stored name, or null if there is none. */
    static @Nullable RepairReason of(String storedName) {
        for (RepairReason reason : values()) {
            if (reason.toString().equals(storedName)) {
                return reason;
            }
        }
        return null;
    }
}
