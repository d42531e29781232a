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
 * A journal wrapper that emulates the deferred sync of BookKeeper's bookies: an add with that flag is acknowledged
 * before it is synced (R106). This is only correct if a running journal accepts every append, which the scenarios
 * ensure.
 */
final class StockDeferredSync implements DurableLog {
    private final DurableLog log;
    // For each entry, whether all of its add requests had the deferred sync flag.
    private final Map<String, Boolean> deferred = new HashMap<>();
    // The ledgers whose master key is not durable yet. Their entries are useless without the key, so they are not
    // acknowledged early.
    private final Set<Long> withoutKey = new HashSet<>();

    StockDeferredSync(DurableLog log) {
        this.log = log;
    }

    /** Records the flag of an add request that has arrived. */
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
