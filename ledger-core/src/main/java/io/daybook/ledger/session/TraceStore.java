package io.daybook.ledger.session;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.metadata.LedgerNotes;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the decision traces of ledgers in the metadata store, where other processes can read them (R98). Each ledger
 * keeps its most recent lines, oldest first.
 *
 * <p>Storing is best effort, and no operation waits for it. Failures are counted, and only the first is logged.
 *
 * <p>Thread safety: confined to one loop.
 */
public final class TraceStore {
    private static final Logger LOG = LoggerFactory.getLogger(TraceStore.class);

    static final int LINES_MAX = 64;
    static final int BYTES_MAX = 8 << 10;

    /** The maximum length of a line in characters. Longer lines are truncated. */
    private static final int LINE_MAX = 512;

    private final LedgerNotes notes;
    private final Loop loop;
    // The latest write in flight for each ledger.
    private final Map<LedgerId, Promise<Void>> writesInFlight = new LinkedHashMap<>();
    // The number of traces that could not be stored.
    private long lost;

    TraceStore(LedgerNotes notes, Loop loop) {
        this.notes = notes;
        this.loop = loop;
    }

    /**
     * Appends the decisions of {@code trace} to the ledger's stored trace, under a heading with the time and
     * {@code author}.
     */
    public void store(DecisionTrace trace, String author) {
        List<String> decisions = trace.decisions();
        if (decisions.isEmpty()) {
            return;
        }
        List<String> newLines = new ArrayList<>();
        newLines.add(Instant.ofEpochMilli(loop.clock().millis()) + " " + author);
        decisions.forEach(decision -> newLines.add("  " + line(decision)));
        Promise<Void> pendingWrite = notes.update(trace.ledger(), old -> merged(old, newLines), loop);
        writesInFlight.put(trace.ledger(), pendingWrite);
        Futures.whenDone(pendingWrite, loop, (stored, failure) -> {
            writesInFlight.remove(trace.ledger(), pendingWrite);
            if (failure instanceof MetaException closed && closed.kind() == MetaException.Kind.REFUSED) {
                LOG.debug("ledger={} the client was closed before its decision trace was stored", trace.ledger());
            } else if (failure != null && lost++ == 0) {
                LOG.warn(
                        "ledger={} could not store its decision trace; further failures of this kind are not logged: {}",
                        trace.ledger(),
                        failure.getMessage());
            }
        });
    }

    /**
     * Reads a ledger's stored trace, oldest line first. If this object is still writing that trace, the read waits for
     * the write. The list is empty if there is no trace.
     */
    public Promise<List<String>> load(LedgerId ledger) {
        Promise<Void> write = writesInFlight.get(ledger);
        return write == null
                ? read(ledger)
                : write.exceptionally(alreadyLogged -> null).thenCompose(done -> read(ledger));
    }

    private Promise<List<String>> read(LedgerId ledger) {
        return notes.read(ledger, loop).thenApply(data -> lines(data == null ? new byte[0] : data));
    }

    /** Removes the trace of a deleted ledger. */
    public void remove(LedgerId ledger) {
        Futures.whenDone(notes.remove(ledger, loop), loop, (gone, failure) -> {
            if (failure != null) {
                LOG.debug(
                        "ledger={} could not remove the decision trace of the deleted ledger: {}",
                        ledger,
                        failure.getMessage());
            }
        });
    }

    /** Returns the number of traces that could not be stored. */
    long lost() {
        return lost;
    }

    /** Appends {@code newLines} to the stored lines, and drops the oldest lines to stay within the limits. */
    static byte[] merged(byte[] old, List<String> newLines) {
        List<String> all = new ArrayList<>(lines(old));
        all.addAll(newLines);
        int from = all.size();
        int bytes = 0;
        while (from > 0 && all.size() - from < LINES_MAX) {
            bytes += all.get(from - 1).getBytes(StandardCharsets.UTF_8).length + 1;
            if (bytes > BYTES_MAX) {
                break;
            }
            from--;
        }
        StringBuilder text = new StringBuilder();
        all.subList(from, all.size()).forEach(line -> text.append(line).append('\n'));
        return text.toString().getBytes(StandardCharsets.UTF_8);
    }

    private static List<String> lines(byte[] data) {
        return new String(data, StandardCharsets.UTF_8).lines().toList();
    }

    private static String line(String decision) {
        String flat = decision.replace('\n', ' ').replace('\r', ' ');
        return flat.length() <= LINE_MAX ? flat : flat.substring(0, LINE_MAX - 1) + "…";
    }
}
