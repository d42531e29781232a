package io.daybook.ledger.metadata;

import io.daybook.base.Internal;
import io.daybook.ledger.LedgerId;
import java.util.List;

/**
 * The ledger layouts, which map a ledger id to the path of its node. A cluster has one layout, stored in its LAYOUT
 * node.
 *
 * <p>An id is written in decimal with leading zeros and split into groups, one per path element. The last group has the
 * prefix {@code L}. The format is described in docs/internals/formats/metadata.md.
 *
 * @hidden
 */
@Internal
public enum LedgerTree {

    /** Ten digits, with all ledgers directly below the root. */
    FLAT("flat", "FlatLedgerManagerFactory") {
        @Override
        public String path(LedgerId ledger) {
            return "/L" + padded(ledger.value(), 10);
        }

        @Override
        boolean isTopDirectory(String name) {
            return false;
        }

        @Override
        List<Integer> levelsBelow(String topDirectory) {
            return List.of();
        }
    },

    /** Ten digits in groups of 2, 4 and 4. */
    LEGACY_HIERARCHICAL("legacyhierarchical", "LegacyHierarchicalLedgerManagerFactory") {
        @Override
        public String path(LedgerId ledger) {
            return shortPath(ledger);
        }

        @Override
        boolean isTopDirectory(String name) {
            return digits(name, 2);
        }

        @Override
        List<Integer> levelsBelow(String topDirectory) {
            return SHORT_LEVELS;
        }
    },

    /**
     * The default: like {@link #LEGACY_HIERARCHICAL} below 2^31 − 1, and like {@link #LONG_HIERARCHICAL} from there.
     */
    HIERARCHICAL("hierarchical", "HierarchicalLedgerManagerFactory") {
        @Override
        public String path(LedgerId ledger) {
            return ledger.value() < Integer.MAX_VALUE ? shortPath(ledger) : longPath(ledger);
        }

        @Override
        boolean isTopDirectory(String name) {
            return digits(name, 2) || digits(name, 3);
        }

        @Override
        List<Integer> levelsBelow(String topDirectory) {
            return topDirectory.length() == 2 ? SHORT_LEVELS : LONG_LEVELS;
        }
    },

    /** Nineteen digits in groups of 3, 4, 4, 4 and 4. */
    LONG_HIERARCHICAL("longhierarchical", "LongHierarchicalLedgerManagerFactory") {
        @Override
        public String path(LedgerId ledger) {
            return longPath(ledger);
        }

        @Override
        boolean isTopDirectory(String name) {
            return digits(name, 3);
        }

        @Override
        List<Integer> levelsBelow(String topDirectory) {
            return LONG_LEVELS;
        }
    };

    /** The number of digits in each group after the first one. */
    private static final List<Integer> SHORT_LEVELS = List.of(4, 4);

    private static final List<Integer> LONG_LEVELS = List.of(4, 4, 4, 4);
    private static final String BOOKKEEPER_PACKAGE = "org.apache.bookkeeper.meta.";

    private final String uriName;
    private final String factoryName;

    LedgerTree(String uriName, String factoryName) {
        this.uriName = uriName;
        this.factoryName = factoryName;
    }

    /** Returns the name of this layout in a metadata URI, where it follows {@code zk+}. */
    public String uriName() {
        return uriName;
    }

    /** Returns the class name that BookKeeper writes to LAYOUT for this layout. */
    public String factoryClass() {
        return BOOKKEEPER_PACKAGE + factoryName;
    }

    /** Returns the path of a ledger's node relative to the ledgers root, starting with a slash. */
    public abstract String path(LedgerId ledger);

    /** Returns whether deleting a ledger also deletes the parents that have become empty. */
    final boolean removesEmptyParents() {
        return this == HIERARCHICAL || this == LONG_HIERARCHICAL;
    }

    /** Returns the id of the ledger with the given relative path, or −1 if that is not a ledger path in this layout. */
    public final long ledgerAt(String path) {
        StringBuilder text = new StringBuilder();
        String[] names = path.split("/", -1);
        for (int i = 1; i < names.length; i++) {
            boolean last = i == names.length - 1;
            if (last && !names[i].startsWith("L")) {
                return -1;
            }
            text.append(last ? names[i].substring(1) : names[i]);
        }
        if (text.isEmpty() || text.length() > 19 || !digits(text, text.length())) {
            return -1;
        }
        long id;
        try {
            id = Long.parseLong(text, 0, text.length(), 10);
        } catch (NumberFormatException overflow) {
            return -1;
        }
        // Only the canonical path of an id is accepted.
        return path(new LedgerId(id)).equals(path) ? id : -1;
    }

    /** Returns whether {@code name}, a child of the ledgers root, is a directory that contains ledgers. */
    abstract boolean isTopDirectory(String name);

    /** Returns the number of digits at each level below the given child of the root. The last level holds ledgers. */
    abstract List<Integer> levelsBelow(String topDirectory);

    /** Returns whether {@code text} consists of exactly {@code count} ASCII digits. */
    public static boolean digits(CharSequence text, int count) {
        return text.length() == count && text.chars().allMatch(c -> c >= '0' && c <= '9');
    }

    /** Returns whether {@code text} is a ledger id in decimal digits. */
    public static boolean isId(String text) {
        String highest = Long.toString(Long.MAX_VALUE);
        return !text.isEmpty()
                && digits(text, text.length())
                && (text.length() < highest.length()
                        || (text.length() == highest.length() && text.compareTo(highest) <= 0));
    }

    private static String shortPath(LedgerId ledger) {
        String digits = padded(ledger.value(), 10);
        if (digits.length() > 10) {
            throw new IllegalArgumentException("ledger " + ledger
                    + " has more than ten digits, the most that the legacy hierarchical layout can name");
        }
        return "/" + digits.substring(0, 2) + "/" + digits.substring(2, 6) + "/L" + digits.substring(6);
    }

    private static String longPath(LedgerId ledger) {
        String digits = padded(ledger.value(), 19);
        return "/" + digits.substring(0, 3) + "/" + digits.substring(3, 7) + "/" + digits.substring(7, 11) + "/"
                + digits.substring(11, 15) + "/L" + digits.substring(15);
    }

    public static String padded(long value, int width) {
        String digits = Long.toString(value);
        return "0".repeat(Math.max(0, width - digits.length())) + digits;
    }
}
