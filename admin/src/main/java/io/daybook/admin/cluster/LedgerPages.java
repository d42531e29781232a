package io.daybook.admin.cluster;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.repair.RepairMarks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Ledgers as pages of a list, the newest first, and each by itself. Belongs to its loop. */
final class LedgerPages {
    private static final Duration IDS_FRESH = Duration.ofSeconds(5); // a walk through all of them takes a while

    private final LedgerMetadataStore ledgers;
    private final RepairMarks marks;
    private final Loop loop;
    private final Kept<long[]> ids;

    LedgerPages(MetaStore store, ClusterLayout cluster, Loop loop) {
        this.ledgers = new LedgerMetadataStore(store, cluster, new SecureEntropy());
        this.marks = new RepairMarks(store, cluster);
        this.loop = loop;
        this.ids = new Kept<>(IDS_FRESH, loop, () -> ledgers.list(loop));
    }

    /** At most {@code limit} ledgers with ids below {@code before}, descending. */
    Promise<Map<String, Object>> page(long before, int limit) {
        return ids.get().thenCompose(all -> {
            int found = Arrays.binarySearch(all, before);
            int end = found < 0 ? -found - 1 : found;
            int start = Math.max(0, end - limit);
            List<Promise<Map<String, Object>>> rows = new ArrayList<>();
            for (int i = end - 1; i >= start; i--) {
                rows.add(row(new LedgerId(all[i])));
            }
            return Readings.all(rows, loop).thenApply(read -> {
                Map<String, Object> page = new LinkedHashMap<>();
                page.put("ledgers", read.stream().filter(row -> !row.isEmpty()).toList());
                page.put("total", all.length);
                if (start > 0) {
                    page.put("next", all[start]);
                }
                return page;
            });
        });
    }

    /** A line of the list; empty if the ledger was deleted since it was listed. */
    private Promise<Map<String, Object>> row(LedgerId id) {
        return ledgers.read(id, loop).<Map<String, Object>>handle((found, failure) -> {
            if (failure != null) {
                if (Futures.cause(failure).getCause() instanceof MalformedMetadataException) {
                    return Map.of("ledger", id.value(), "state", "UNREADABLE");
                }
                throw new CompletionException(Futures.cause(failure));
            }
            if (found == null) {
                return Map.of();
            }
            Map<String, Object> row = LedgerFields.summary(id, found.value());
            row.put("bookies", LedgerFields.names(found.value().lastFragment()));
            return row;
        });
    }

    /** The record of one ledger without its password, and which copies are missing; null if there is no such ledger. */
    Promise<@Nullable Map<String, Object>> ledger(LedgerId id) {
        return ledgers.read(id, loop)
                .thenCompose(found -> found == null
                        ? loop.<@Nullable Map<String, Object>>completed(null)
                        : ledgers.hints()
                                .read(id, loop)
                                .thenCompose(hints -> marks.read(id, loop).thenApply(mark -> {
                                    Map<String, Object> fields = LedgerFields.of(id, found.value(), hints);
                                    fields.put("missing", mark == null ? List.of() : RepairFields.missing(mark));
                                    return fields;
                                })));
    }
}
