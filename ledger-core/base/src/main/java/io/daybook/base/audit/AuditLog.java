package io.daybook.base.audit;

import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Says who was refused what, under the name {@code io.daybook.audit}: at most ten lines in ten seconds, the next of which counts those that were left out. Safe from any
 * thread.
 */
public final class AuditLog {
    private static final Logger LOG = LoggerFactory.getLogger("io.daybook.audit");
    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final int LINES_MAX = 10; // in a period
    private static final int LENGTH_MAX = 600;

    private final Consumer<String> lines;
    private long sinceNanos; // guarded by this, as is all below
    private int said;
    private long unsaid;

    public AuditLog() {
        this(line -> LOG.warn("{}", line));
    }

    /** @param lines gets what would be logged */
    public AuditLog(Consumer<String> lines) {
        this.lines = lines;
    }

    /**
     * An identity was refused something.
     *
     * @param identity null if the peer has not proved any
     * @param what such as {@code READ ledger=7}, or a sentence; stands last, since it may quote what a stranger has sent
     */
    public void denied(@Nullable String identity, String peer, String what, long nowNanos) {
        long others = others(nowNanos);
        if (others >= 0) {
            lines.accept("denied identity=%s peer=%s%s: %s"
                    .formatted(
                            identity == null ? "none" : clean(identity),
                            peer,
                            others == 0 ? "" : " unsaid=" + others,
                            clean(what)));
        }
    }

    /** How many denials were left out before this one; −1 if this one is to be left out, too. */
    private synchronized long others(long now) {
        if (said == 0 || now - sinceNanos >= PERIOD_NANOS) {
            sinceNanos = now;
            said = 0;
        }
        if (said == LINES_MAX) {
            unsaid++;
            return -1;
        }
        said++;
        long before = unsaid;
        unsaid = 0;
        return before;
    }

    /** On one line: a name that holds a line feed must not pass for a line of its own. */
    private static String clean(String text) {
        String visible = text.replaceAll("\\p{Cntrl}", "?");
        return visible.length() > LENGTH_MAX ? visible.substring(0, LENGTH_MAX) + "…" : visible;
    }
}
