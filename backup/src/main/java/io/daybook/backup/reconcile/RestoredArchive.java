package io.daybook.backup.reconcile;

import io.daybook.backup.Reporter;
import io.daybook.backup.reconcile.LedgerRebuild.Label;
import io.daybook.base.error.ShellQuoting;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.ObjectStoreException;
import io.daybook.ledger.metadata.LedgerIdGenerator;
import io.daybook.namespace.SystemStreams;
import io.daybook.namespace.archive.ArchiveCatalog;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.retention.NamespaceObject;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.archive.Archive;
import io.daybook.stream.archive.ArchiveConfig;
import io.daybook.stream.metadata.RestoreMutations;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.record.BatchHeader;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The archive of one namespace during a reconciliation. Any stream may have been archived after the backup, so all but
 * the system streams depend on it. After its first failure it gets no more requests, because each could wait for its
 * timeout.
 *
 * <p>Thread safety: confined to the loop of the context.
 */
final class RestoredArchive implements AutoCloseable {
    private final ReconciliationContext context;
    private final NamespaceLayout layout;
    private final Findings findings;
    private final boolean reconciling;
    private final Loop loop;
    private final Set<StreamId> streams = new LinkedHashSet<>();
    private @Nullable Archive archive;
    private @Nullable String failure;
    private boolean readOnly;
    private long firstFreeLedger;

    /** @param reconciling whether the restore is unfinished */
    RestoredArchive(ReconciliationContext context, NamespaceLayout layout, boolean reconciling, Findings findings) {
        this.reconciling = reconciling;
        this.context = context;
        this.layout = layout;
        this.findings = findings;
        this.loop = context.loop();
    }

    /**
     * Finds the archive, if there is one, and lists its streams. {@code unlisted} are the ledgers that no stream lists.
     */
    Promise<Void> open(ArchiveConfig config, List<Label> unlisted, Reporter reporter) {
        return new RestoredLocation(context, layout)
                .recover(unlisted)
                .thenCompose(location -> {
                    if (location.getUri().isEmpty()) {
                        return loop.<Void>completed(null);
                    }
                    readOnly = location.getReadOnly();
                    if (readOnly) {
                        reporter.message(
                                "the archive %s is read-only, because the cluster of the backup may still use it; if that cluster is gone, run 'daybook archive init %s --take-over'"
                                        .formatted(location.getUri(), ShellQuoting.quote(location.getUri())));
                    }
                    Archive opened = Archive.at(location, config, loop);
                    archive = opened;
                    // The restored streams may accept appends, although a planned move had blocked them.
                    return new ArchiveCatalog(opened)
                            .streams()
                            .thenAccept(streams::addAll)
                            .thenCompose(done -> reconciling
                                            && !readOnly
                                            && !context.options().dryRun()
                                    ? NamespaceObject.removeFinalMark(opened)
                                    : loop.<Void>completed(null));
                })
                .recoverWith(ObjectStoreException.class, this::fail);
    }

    /**
     * Returns whether the archive may have copies that a stream needs, but does not list. Another cluster may still add
     * to a read-only one.
     */
    boolean mayHaveCopies(StreamMetadata stream) {
        return (streams.contains(stream.id()) || StreamFeature.ARCHIVE.isSetIn(stream))
                && (!readOnly || RestoreMutations.isHeld(stream));
    }

    /** Finds the streams that only the archive has, and passes the start of their newest segments to {@code found}. */
    Promise<Void> findNewerStreams(Set<Long> onBookies, BiConsumer<Label, BatchHeader> found) {
        return Async.forEachWhile(
                        loop,
                        streams,
                        1,
                        () -> failure == null && (reconciling || !readOnly),
                        id -> onBookies.contains(id.value())
                                ? loop.completed(null)
                                : context.store()
                                        .getLinearizable(layout.stream(id), loop)
                                        .thenCompose(node -> node != null
                                                ? loop.completed(null)
                                                : StreamCopies.read(Objects.requireNonNull(archive), id)
                                                        .thenCompose(copies -> copies.identify((label, sample) ->
                                                                found.accept(inNamespace(label), sample)))
                                                        .recover(StreamException.class, damage -> {
                                                            if (!Archive.isDamage(damage)) {
                                                                throw damage;
                                                            }
                                                            LedgerOutcome row = row(
                                                                    id.toString(),
                                                                    LedgerOutcome.KEPT,
                                                                    "the backup lacks the stream, and "
                                                                            + damage.getMessage());
                                                            findings.outcomes().add(row);
                                                            findings.needed().add(row);
                                                            return null;
                                                        })))
                .recoverWith(ObjectStoreException.class, this::fail);
    }

    /**
     * Runs {@code reconciliation} with the copies of a stream, unless the stream must wait for the archive. It may run
     * twice, so it must change no segment before its last read of the archive.
     */
    Promise<Void> reconcile(StreamMetadata stream, Function<StreamCopies, Promise<Void>> reconciliation) {
        if (SystemStreams.isSystemName(stream.name()) || (failure == null && !mayHaveCopies(stream))) {
            return reconciliation.apply(StreamCopies.unread(stream.id(), StreamFeature.ARCHIVE.isSetIn(stream), loop));
        }
        if (failure == null) {
            Promise<StreamCopies> read =
                    archive == null ? loop.failed(RestoredLocation.unknown()) : StreamCopies.read(archive, stream);
            return read.thenCompose(copies ->
                            skipLedgerIds(copies.highestLedger()).thenCompose(skipped -> reconciliation.apply(copies)))
                    .recoverWith(
                            ObjectStoreException.class,
                            cause -> fail(cause).thenCompose(noted -> reconcile(stream, reconciliation)));
        }
        boolean held = RestoreMutations.isHeld(stream);
        if (context.options().archiveLost() || (!held && context.options().dryRun())) {
            return reconciliation.apply(StreamCopies.unread(stream.id(), true, loop));
        }
        if (held) {
            findings.outcomes()
                    .add(row(
                            stream.name(),
                            LedgerOutcome.HELD,
                            "the archive may have records of it, and cannot be read"));
        }
        return loop.completed(null);
    }

    /**
     * An earlier restore of the same backup may have issued ids that no bookie has any more, but that still identify
     * evicted segments.
     */
    private Promise<Void> skipLedgerIds(long highest) {
        return highest < firstFreeLedger || !reconciling || context.options().dryRun()
                ? loop.completed(null)
                : new LedgerIdGenerator(context.store(), context.store().cluster())
                        .advancePast(highest, loop)
                        .thenAccept(firstFree -> firstFreeLedger = firstFree);
    }

    /** The segments of earlier releases name no namespace. */
    private Label inNamespace(Label label) {
        return new Label(
                label.ledger(),
                label.stream(),
                label.seq(),
                label.epoch(),
                label.origin().toBuilder().setNamespace(layout.root()).build());
    }

    private Promise<Void> fail(ObjectStoreException cause) {
        failure = "cannot read the archive of %s: %s".formatted(layout.root(), cause.getMessage());
        findings.outcomes()
                .add(
                        context.options().archiveLost()
                                ? row("", LedgerOutcome.LOST, failure)
                                : row(
                                        "",
                                        LedgerOutcome.HELD,
                                        failure
                                                + "; repeat the command when it is readable, or pass --archive-lost to 'daybook cluster restore' if it is destroyed"));
        findings.needed().add(row("", LedgerOutcome.KEPT, failure));
        return loop.completed(null);
    }

    private LedgerOutcome row(String stream, String outcome, String reason) {
        return new LedgerOutcome("", layout.root(), stream, outcome, 0, reason);
    }

    @Override
    public void close() {
        if (archive != null) {
            archive.close();
        }
    }
}
