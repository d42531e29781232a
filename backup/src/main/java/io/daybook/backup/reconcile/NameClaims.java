package io.daybook.backup.reconcile;

import io.daybook.backup.reconcile.LedgerRebuild.Label;
import io.daybook.ledger.LedgerId;
import io.daybook.namespace.SystemStreams;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.RestoreMutations;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.TopicMetadata;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BinaryOperator;

/**
 * Finds the held streams whose names have passed to other streams since the backup. Each segment records the name of its stream, and
 * ledger ids grow, so the newest ledger with a name shows which stream had that name last.
 *
 * <p>Thread safety: confined to one loop.
 */
final class NameClaims {
    private static final BinaryOperator<LedgerId> NEWER = BinaryOperator.maxBy(Comparator.naturalOrder());

    private final Map<Name, Label> newest = new HashMap<>();
    private final Map<StreamId, LedgerId> claimByTopic = new HashMap<>();
    private final Map<StreamId, LedgerId> ownLedgerByTopic = new HashMap<>();

    private record Name(String namespace, String name) {}

    /** Adds a ledger that the restored metadata lacks. */
    void add(Label label) {
        newest.merge(
                new Name(label.origin().getNamespace(), label.origin().getName()),
                label,
                BinaryOperator.maxBy(Comparator.comparing(Label::ledger)));
    }

    /** Compares a restored stream with the ledgers, which must all have been added. */
    void compare(NamespaceLayout layout, StreamMetadata stream) {
        Label claim = newest.get(new Name(layout.root(), stream.name()));
        StreamId topic = TopicMetadata.topicId(stream);
        stream.segments().forEach(segment -> ownLedgerByTopic.merge(topic, segment.ledger(), NEWER));
        if (claim != null && mayBeContested(stream)) {
            (claim.stream() == stream.id().value() ? ownLedgerByTopic : claimByTopic)
                    .merge(topic, claim.ledger(), NEWER);
        }
    }

    boolean hasContests() {
        return !claimByTopic.isEmpty();
    }

    private static boolean mayBeContested(StreamMetadata stream) {
        return RestoreMutations.isHeld(stream)
                && stream.state() != StreamMetadata.LifeState.DELETING
                && !SystemStreams.isSystemName(stream.name());
    }

    /** The partitions of a topic lose their names together, even if only one partition of the next topic has records. */
    boolean isContested(StreamMetadata stream) {
        LedgerId claim = claimByTopic.get(TopicMetadata.topicId(stream));
        LedgerId own = ownLedgerByTopic.get(TopicMetadata.topicId(stream));
        return mayBeContested(stream) && claim != null && (own == null || own.compareTo(claim) < 0);
    }
}
