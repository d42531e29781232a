package io.daybook.admin.cluster;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.daybook.admin.cluster.ClusterResponses.MissingCopies;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.CachedValue;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerState;
import io.daybook.ledger.RepairHint;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.repair.RepairMark;
import io.daybook.ledger.metadata.repair.RepairMarks;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Builds the JSON responses below {@code /api/v2/ledgers}: the paginated list of ledgers, and the details of one
 * ledger. The responses never contain a ledger's password. Their fields are documented in openapi.json. Confined to its
 * loop.
 */
final class LedgerPages {
    /** How long the list of all ledger ids is cached, because listing them is slow in a large cluster. */
    private static final Duration IDS_TTL = Duration.ofSeconds(5);

    /** The key of the custom metadata in which a segment's ledger has the id of its stream. */
    private static final String STREAM_KEY = "daybook.stream";

    private final LedgerMetadataStore ledgers;
    private final RepairMarks marks;
    private final Loop loop;
    private final CachedValue<long[]> ids;

    LedgerPages(MetaStore store, ClusterLayout cluster, Loop loop) {
        this.ledgers = new LedgerMetadataStore(store, cluster, new SecureEntropy());
        this.marks = new RepairMarks(store, cluster);
        this.loop = loop;
        this.ids = new CachedValue<>(IDS_TTL, loop, () -> ledgers.list(loop));
    }

    /**
     * One page of the list of ledgers. {@code next} is the value of the parameter {@code before} for the next page, or
     * null on the last page.
     */
    record Page(List<Row> ledgers, int total, @Nullable Long next) {}

    sealed interface Row {}

    /** A ledger in the list. {@code bookies} is the ensemble of its last fragment. */
    record ReadableRow(@JsonUnwrapped Summary summary, List<String> bookies) implements Row {}

    /** A ledger whose metadata cannot be parsed. */
    record UnreadableRow(long ledger, String state) implements Row {}

    record Details(
            @JsonUnwrapped Summary summary,
            List<FragmentRow> fragments,
            List<HintRow> repairHints,
            List<MissingCopies> missing) {}

    record FragmentRow(long firstEntry, List<String> bookies) {}

    record HintRow(long fragment, int slot, String bookie, long firstEntry, long lastEntry) {}

    record Summary(
            long ledger,
            LedgerState state,
            @Nullable String close,
            String replication,
            DigestType digest,
            long lastEntry,
            long length,
            String created,
            @Nullable String namespace,
            @Nullable String streamId) {}

    /** Returns at most {@code limit} ledgers with ids below {@code before}, in descending order. */
    Promise<Page> page(long before, int limit) {
        return ids.get().thenCompose(all -> {
            int found = Arrays.binarySearch(all, before);
            int end = found < 0 ? -found - 1 : found;
            int start = Math.max(0, end - limit);
            List<Long> pageIds = Arrays.stream(all, start, end)
                    .boxed()
                    .sorted(Comparator.reverseOrder())
                    .toList();
            return Async.<Long, @Nullable Row>map(loop, pageIds, limit, id -> row(new LedgerId(id)))
                    .thenApply(rows -> new Page(
                            rows.stream().filter(Objects::nonNull).toList(),
                            all.length,
                            start > 0 ? all[start] : null));
        });
    }

    /** Completes with null if the ledger has been deleted since the ids were listed. */
    private Promise<@Nullable Row> row(LedgerId id) {
        return ledgers.read(id, loop)
                .<@Nullable Row>thenApply(found -> found == null
                        ? null
                        : new ReadableRow(
                                summary(id, found.value()),
                                ensemble(found.value().lastFragment())))
                .recoverWith(
                        Exception.class,
                        failure -> failure.getCause() instanceof MalformedMetadataException
                                ? loop.completed(new UnreadableRow(id.value(), "UNREADABLE"))
                                : loop.failed(failure));
    }

    /** Returns the metadata of a ledger and its missing copies, or null if the ledger does not exist. */
    Promise<@Nullable Details> details(LedgerId id) {
        return ledgers.read(id, loop)
                .thenCompose(found -> found == null
                        ? loop.<@Nullable Details>completed(null)
                        : ledgers.hints()
                                .read(id, loop)
                                .thenCombine(
                                        marks.read(id, loop),
                                        (hints, mark) -> details(id, found.value(), hints, mark)));
    }

    private static Details details(
            LedgerId id, LedgerMetadata metadata, List<RepairHint> hints, @Nullable RepairMark mark) {
        return new Details(
                summary(id, metadata),
                metadata.fragments().stream()
                        .map(fragment -> new FragmentRow(fragment.firstEntry(), ensemble(fragment)))
                        .toList(),
                hints.stream()
                        .map(hint -> new HintRow(
                                hint.fragment(),
                                hint.slot(),
                                hint.bookie().value(),
                                hint.firstEntry(),
                                hint.lastEntry()))
                        .toList(),
                mark == null ? List.of() : ClusterResponses.missingCopies(mark));
    }

    private static Summary summary(LedgerId id, LedgerMetadata metadata) {
        byte[] namespace = metadata.custom().get(LedgerMetadata.NAMESPACE);
        byte[] stream = metadata.custom().get(STREAM_KEY);
        return new Summary(
                id.value(),
                metadata.state(),
                Objects.toString(metadata.closeReason(), null),
                metadata.replication().toString(),
                metadata.digestType(),
                metadata.lastEntry(),
                metadata.length(),
                Instant.ofEpochMilli(metadata.createdMillis()).toString(),
                namespace == null ? null : new String(namespace, StandardCharsets.UTF_8),
                stream == null || stream.length != Long.BYTES
                        ? null
                        : HexFormat.of().formatHex(stream));
    }

    private static List<String> ensemble(Fragment fragment) {
        return fragment.bookies().stream().map(BookieId::value).toList();
    }
}
