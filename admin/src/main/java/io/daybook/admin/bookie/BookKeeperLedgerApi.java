package io.daybook.admin.bookie;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.QueryParams;
import io.daybook.admin.AdminJson;
import io.daybook.admin.bookie.BookKeeperJson.EnsembleMember;
import io.daybook.admin.bookie.BookKeeperJson.LedgerInfo;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.LedgerTree;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The endpoints of {@link BookKeeperApi} that list and read ledgers. Unlike BookKeeper, they never reveal passwords.
 */
final class BookKeeperLedgerApi {
    private static final int LEDGERS_PER_PAGE = 100;
    private static final int ENTRIES_PER_PAGE = 1000;
    private static final long READ_BYTES_MAX = 16 << 20;

    private final ClusterAccess cluster;

    BookKeeperLedgerApi(ClusterAccess cluster) {
        this.cluster = cluster;
    }

    CompletionStage<HttpResponse> list(QueryParams query) {
        boolean withMetadata = flag(query, "print_metadata") || flag(query, "decode_meta");
        long page = number(query, "page", 0);
        return BookKeeperApi.json(cluster.call(connected -> {
            LedgerMetadataStore store = connected.access().clientLoop().metadata();
            return store.list(connected.loop()).thenCompose(ids -> {
                long[] pageIds = page == 0 ? ids : page(ids, page);
                return withMetadata
                        ? readAllMetadata(store, pageIds, connected.loop())
                        : connected.loop().completed(idsOnly(pageIds));
            });
        }));
    }

    private static long[] page(long[] ids, long page) {
        long from = Math.min(ids.length, Math.multiplyExact(page - 1, LEDGERS_PER_PAGE));
        return Arrays.copyOfRange(ids, (int) from, (int) Math.min(ids.length, from + LEDGERS_PER_PAGE));
    }

    private static Map<String, @Nullable Object> idsOnly(long[] ids) {
        Map<String, @Nullable Object> all = new LinkedHashMap<>();
        for (long id : ids) {
            all.put(Long.toString(id), null);
        }
        return all;
    }

    /** Reads the metadata of the ledgers one at a time, because there can be very many. Skips deleted ledgers. */
    private static CompletionStage<Map<String, @Nullable Object>> readAllMetadata(
            LedgerMetadataStore store, long[] ids, Loop loop) {
        Map<String, @Nullable Object> all = new LinkedHashMap<>();
        return Async.forEach(
                        loop,
                        () -> Arrays.stream(ids).iterator(),
                        1,
                        (Long id) -> store.read(new LedgerId(id), loop).thenAccept(found -> {
                            if (found != null) {
                                all.put(Long.toString(id), toJson(id, found.value()));
                            }
                        }))
                .thenApply(done -> all);
    }

    CompletionStage<HttpResponse> metadata(QueryParams query) {
        long id = number(query, "ledger_id", -1);
        return BookKeeperApi.json(
                readMetadata(id).thenApply(metadata -> Map.of(Long.toString(id), toJson(id, metadata))));
    }

    private CompletableFuture<LedgerMetadata> readMetadata(long id) {
        return cluster.call(connected -> connected
                .access()
                .clientLoop()
                .metadata()
                .read(new LedgerId(id), connected.loop())
                .thenApply(found -> {
                    if (found == null) {
                        throw new LedgerException.NoSuchLedger("ledger %d does not exist".formatted(id));
                    }
                    return found.value();
                }));
    }

    private static LedgerInfo toJson(long id, LedgerMetadata metadata) {
        Map<String, String> custom = new LinkedHashMap<>();
        metadata.custom()
                .forEach((key, value) -> custom.put(key, Base64.getEncoder().encodeToString(value)));
        Map<Long, List<EnsembleMember>> ensembles = new LinkedHashMap<>();
        for (Fragment fragment : metadata.fragments()) {
            ensembles.put(
                    fragment.firstEntry(),
                    fragment.bookies().stream()
                            .map(bookie -> new EnsembleMember(bookie.value()))
                            .toList());
        }
        return new LedgerInfo(
                id,
                metadata.formatVersion(),
                metadata.replication().ensemble(),
                metadata.replication().writeQuorum(),
                metadata.replication().ackQuorum(),
                metadata.state().name(),
                metadata.length(),
                metadata.lastEntry(),
                metadata.createdMillis(),
                metadata.digestType() == DigestType.HMAC
                        ? "MAC"
                        : metadata.digestType().name(),
                "",
                custom,
                metadata.closed(),
                metadata.creationToken(),
                ensembles);
    }

    /** Returns entries as text. A response has at most one page of entries, and is limited in bytes. */
    CompletionStage<HttpResponse> read(QueryParams query) {
        long id = number(query, "ledger_id", -1);
        long page = number(query, "page", 0);
        long first = number(query, "start_entry_id", 0) + Math.max(0, page - 1) * ENTRIES_PER_PAGE;
        long last = number(query, "end_entry_id", Long.MAX_VALUE);
        return readMetadata(id)
                .thenCompose(metadata -> cluster.call(
                                connected -> connected.cluster().openLedgers())
                        .thenCompose(client -> client.open(
                                        new LedgerId(id), OpenOptions.DEFAULT.withPassword(metadata.password()))
                                .thenCompose(reader ->
                                        entries(reader, first, last).whenComplete((read, failure) -> reader.close()))
                                .whenComplete((read, failure) -> client.close())))
                .thenApply(entries -> {
                    if (page > 0) {
                        entries.put("Entries for page: ", Long.toString(page));
                    }
                    return AdminJson.response(entries);
                });
    }

    private static CompletionStage<Map<String, Object>> entries(LedgerReader reader, long first, long last) {
        long end = Math.min(last, reader.lastAddConfirmed());
        Map<String, Object> all = new LinkedHashMap<>();
        if (first > end) {
            return CompletableFuture.completedFuture(all);
        }
        int count = (int) Math.min(ENTRIES_PER_PAGE, end - first + 1);
        return reader.readBatch(first, count, READ_BYTES_MAX).thenApply((LedgerEntries read) -> {
            try (read) {
                for (LedgerEntry entry : read) {
                    all.put(Long.toString(entry.entryId()), new String(entry.bytes(), StandardCharsets.US_ASCII));
                }
                return all;
            }
        });
    }

    // ---- query parameters

    private static boolean flag(QueryParams query, String name) {
        return Boolean.parseBoolean(query.get(name, "false"));
    }

    /**
     * Parses a non-negative number.
     *
     * @param defaultValue the result if the parameter is absent; -1 makes it required
     */
    private static long number(QueryParams query, String name, long defaultValue) {
        List<String> values = query.getAll(name);
        if (values.isEmpty() && defaultValue >= 0) {
            return defaultValue;
        }
        String text = values.isEmpty() ? "missing" : values.get(0);
        if (LedgerTree.isId(text)) {
            return Long.parseLong(text);
        }
        throw new IllegalArgumentException("%s is %s, but must be a non-negative integer".formatted(name, text));
    }
}
