package io.daybook.ledger.metadata.repair;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Why a ledger is marked as lacking the copies of a bookie (R77a). */
public enum RepairReason {
    /** The bookie is not registered any more. */
    GONE("left the register"),
    /** The bookie may be well, but lacks some entries: a writer went on without it, or a reader missed them. */
    INCOMPLETE("lacks entries"),
    /** The bookie lists entries that it cannot read, or whose checksums are wrong. */
    DAMAGED("has unreadable entries"),
    /** The bookie is well, but stands in the same zone or rack as other copies although there are others. */
    CROWDED("stands too close to other copies"),
    /** The bookie is well, but an operator wants its copies to be elsewhere. */
    LEAVING("is being emptied");

    private final String description;

    RepairReason(String description) {
        this.description = description;
    }

    /** For people, with the bookie as the subject. */
    public String description() {
        return description;
    }

    /** As it is written. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** The reason written as {@code word}, null if there is none such. */
    static @Nullable RepairReason of(String word) {
        for (RepairReason reason : values()) {
            if (reason.toString().equals(word)) {
                return reason;
            }
        }
        return null;
    }
}
