package io.daybook.cli.backup;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.cli.backup.BookieProbe.Batch;
import io.daybook.cli.backup.LedgerRebuild.Label;
import io.daybook.cli.output.Progress;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.RestoreReport.Reason;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.metadata.repair.LedgerSet;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadata.LifeState;
import io.daybook.stream.writer.SegmentLedgers;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reconciles a restored cluster with its bookies. It finds the ledgers that no stream refers to, learns their streams
 * from their entries, runs a {@link StreamReconciliation} for each stream, and accounts for all other ledgers.
 */
final class Reconciliation {
    private final ReconciliationContext context;
    private final LedgerMetadataStore ledgers;
    private final BookieReports reports;
    private final List<String> namespaces;
    private final Loop loop;
    private final List<LedgerOutcome> outcomes = new ArrayList<>();
    private long streams;

    Reconciliation(
            ReconciliationContext context,
            LedgerMetadataStore ledgers,
            BookieReports reports,
            List<String> namespaces) {
        this.context = context;
        this.ledgers = ledgers;
        this.reports = reports;
        this.namespaces = namespaces;
        this.loop = context.loop();
    }

    List<LedgerOutcome> run() {
        SortedMap<Long, List<Label>> byStream = identify(unreferencedLedgers());
        try (Progress progress = new Progress("reconciling", "streams", streams, loop.clock())) {
            forEachStream((layout, stream) -> {
                List<Label> unlisted =
                        Objects.requireNonNullElse(byStream.remove(stream.id().value()), List.<Label>of()).stream()
                                .filter(label -> !stream.references(label.ledger()))
                                .toList();
                if (stream.state() == LifeState.DELETING) {
                    unlisted.forEach(
                            label -> keep(label.ledger(), layout.root(), stream.name(), "the stream is deleted"));
                } else {
                    outcomes.addAll(new StreamReconciliation(context, layout, stream, unlisted).run());
                }
                progress.step(1);
            });
        }
        byStream.forEach((stream, labels) -> labels.forEach(label -> keep(
                label.ledger(),
                "",
                new StreamId(stream).toString(),
                "segment %d of a stream that the backup lacks".formatted(label.seq()))));
        accountForReports();
        return outcomes;
    }

    private void accountForReports() {
        Set<String> accounted = outcomes.stream().map(LedgerOutcome::ledger).collect(Collectors.toSet());
        for (long ledger : reports.listed(Reason.UNASSIGNED)) {
            if (!accounted.contains(Long.toString(ledger))) {
                keep(
                        new LedgerId(ledger),
                        "",
                        "",
                        "a bookie outside its ensembles has copies; run 'daybook cluster restore-report --repair'");
            }
        }
        if (!context.dryRun()) {
            reports.remove(outcomes.stream()
                    .filter(row -> row.outcome().equals(LedgerOutcome.RESTORED))
                    .map(row -> Long.parseLong(row.ledger()))
                    .collect(Collectors.toSet()));
        }
    }

    /**
     * Returns the ledgers without metadata, and those of streams that have metadata although no stream refers to them.
     * The latter were created while the backup was taken, or were fenced by an interrupted reconciliation.
     */
    private SortedSet<Long> unreferencedLedgers() {
        SortedSet<Long> ids = reports.missing(context.probe());
        long[] all = ledgers.list(loop).join();
        LedgerSet referenced = new LedgerSet();
        forEachStream((layout, stream) -> {
            streams++;
            stream.segments().forEach(segment -> referenced.add(segment.ledger().value()));
            stream.garbage().forEach(garbage -> referenced.add(garbage.ledger().value()));
        });
        List<LedgerId> others = Arrays.stream(all)
                .filter(id -> !referenced.contains(id))
                .mapToObj(LedgerId::new)
                .toList();
        for (List<LedgerId> chunk : TreeReader.chunks(others)) {
            List<@Nullable Versioned<LedgerMetadata>> found = Async.on(
                            loop, () -> Async.map(loop, chunk, chunk.size(), id -> ledgers.read(id, loop)))
                    .join();
            for (int i = 0; i < chunk.size(); i++) {
                Versioned<LedgerMetadata> metadata = found.get(i);
                if (metadata != null && SegmentLedgers.namespace(metadata.value()) != null) {
                    ids.add(chunk.get(i).value());
                }
            }
        }
        ids.removeIf(referenced::contains);
        return ids;
    }

    /** Reads the first entry of each ledger, and groups the ledgers by the stream id in that entry. */
    private SortedMap<Long, List<Label>> identify(SortedSet<Long> ids) {
        BookieProbe probe = context.probe();
        SortedMap<Long, List<Label>> byStream = new TreeMap<>();
        try (Progress progress = new Progress("identifying", "ledgers", ids.size(), loop.clock())) {
            for (long id : ids) {
                probe.clearDoubts();
                LedgerId ledger = new LedgerId(id);
                EntryHolders holders = probe.list(ledger);
                BitSet entries = holders.all();
                Batch batch = entries.isEmpty() ? null : probe.read(ledger, entries.nextSetBit(0), holders);
                if (batch != null) {
                    Label label = LedgerRebuild.labelOf(ledger, batch);
                    byStream.computeIfAbsent(label.stream(), stream -> new ArrayList<>())
                            .add(label);
                } else {
                    // If a bookie has not returned the entry, the ledger may belong to any stream.
                    probe.keepDoubts();
                    if (!entries.isEmpty()) {
                        keep(ledger, "", "", "its entries are not those of a stream, or are unreadable");
                    } else if (ledgers.read(ledger, loop).join() == null) {
                        keep(ledger, "", "", "no running bookie has an entry of it");
                    }
                }
                progress.step(1);
            }
        }
        return byStream;
    }

    private void forEachStream(BiConsumer<NamespaceLayout, StreamMetadata> action) {
        for (String namespace : namespaces) {
            NamespaceLayout layout = new NamespaceLayout(namespace);
            StreamNodes nodes = new StreamNodes(context.store(), layout);
            for (StreamId id : new TreeReader(context.store(), loop).streams(layout)) {
                Versioned<StreamMetadata> stream =
                        Async.on(loop, () -> nodes.read(id, loop)).join();
                if (stream != null) {
                    action.accept(layout, stream.value());
                }
            }
        }
    }

    private void keep(LedgerId ledger, String namespace, String stream, String reason) {
        outcomes.add(new LedgerOutcome(ledger.toString(), namespace, stream, LedgerOutcome.KEPT, 0, reason));
    }
}
