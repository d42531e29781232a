package io.daybook.bookie.server;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Tells in which namespace a ledger is, for roles that hold in one alone: its metadata says so, and never changes that. Safe from any thread. */
final class LedgerNamespaces {
    private static final int KEPT_MAX = 100_000;

    private final Map<Long, String> kept = new LinkedHashMap<>(16, 0.75f, true) { // guarded by this
                @Override
                protected boolean removeEldestEntry(Map.Entry<Long, String> eldest) {
                    return size() > KEPT_MAX;
                }
            };
    private volatile @Nullable Source source;

    /** Knows the namespaces of ledgers. */
    @FunctionalInterface
    interface Source {
        /** Completes on {@code loop} with the namespace, or an empty word if {@code ledger} is in none or does not exist. */
        Promise<String> namespace(long ledger, Loop loop);
    }

    /** What the metadata of ledgers says. */
    static Source in(LedgerMetadataStore ledgers) {
        return (ledger, loop) -> ledgers.readLinearizable(new LedgerId(ledger), loop)
                .thenApply(found -> {
                    byte[] name = found == null ? null : found.value().custom().get(LedgerMetadata.NAMESPACE);
                    return name == null ? "" : new String(name, StandardCharsets.UTF_8);
                });
    }

    /** Where to look, before the first question. */
    void ask(Source metadata) {
        source = metadata;
    }

    /** The namespace of {@code ledger}, or null if it must be looked up. That it is in none is not remembered: it may yet be made. */
    synchronized @Nullable String of(long ledger) {
        return kept.get(ledger);
    }

    /** Looks {@code ledgers} up, one or more; gives {@code then} their namespaces, empty where there is none, or null if one cannot be read. On {@code loop}. */
    void find(long[] ledgers, Loop loop, Consumer<@Nullable Map<Long, String>> then) {
        Source from = source;
        if (from == null) {
            throw new IllegalStateException("the bookie serves nobody yet");
        }
        Map<Long, String> found = new TreeMap<>();
        int[] answers = {0};
        for (long ledger : ledgers) {
            Futures.whenDone(from.namespace(ledger, loop), loop, (name, failure) -> {
                if (name != null) {
                    found.put(ledger, name);
                    keep(ledger, name);
                }
                if (++answers[0] == ledgers.length) {
                    then.accept(found.size() == ledgers.length ? found : null);
                }
            });
        }
    }

    private synchronized void keep(long ledger, String name) {
        if (!name.isEmpty()) {
            kept.put(ledger, name);
        }
    }
}
