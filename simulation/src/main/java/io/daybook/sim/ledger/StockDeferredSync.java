package io.daybook.sim.ledger;

import io.daybook.base.exec.Loop;
import io.daybook.bookie.DurableLog;
import io.daybook.bookie.memory.PerEntryOperations;
import io.netty.buffer.ByteBuf;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Lets a bookie behave as stock ones do: adds whose client forces later are answered from memory (R106). Right only while each append of a
 * living journal succeeds, as those of a simulation do.
 */
final class StockDeferredSync implements DurableLog {
    private final DurableLog log;
    private final Map<String, Boolean> deferred = new HashMap<>(); // by entry: whether all its adds were
    private final Set<Long> withoutKey =
            new HashSet<>(); // ledgers whose key is on its way to the disk: their entries are worth nothing before

    StockDeferredSync(DurableLog log) {
        this.log = log;
    }

    /** An add arrived. */
    void arrived(long ledgerId, long entryId, boolean deferredSync) {
        deferred.merge(ledgerId + "/" + entryId, deferredSync, Boolean::logicalAnd);
    }

    @Override
    public void append(
            Kind kind, long ledgerId, long entryId, @Nullable ByteBuf payload, Loop caller, Completion completion) {
        if (kind == Kind.KEY) {
            withoutKey.add(ledgerId);
            log.append(kind, ledgerId, entryId, payload, caller, failure -> {
                withoutKey.remove(ledgerId);
                completion.done(failure);
            });
        } else if (kind == Kind.ENTRY
                && !withoutKey.contains(ledgerId)
                && deferred.getOrDefault(ledgerId + "/" + entryId, false)) {
            log.append(kind, ledgerId, entryId, payload, caller, ignored -> {});
            caller.execute(() -> completion.done(null));
        } else {
            log.append(kind, ledgerId, entryId, payload, caller, completion);
        }
    }

    @Override
    public void appendAll(ByteBuf entries, int count, Loop caller, Completion completion) {
        PerEntryOperations.appendAll(this, entries, count, caller, completion);
    }

    @Override
    public void barrier(Loop caller, Completion completion) {
        log.barrier(caller, completion);
    }
}
