package io.daybook.sim.stream;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.daybook.proxy.grouplog.GroupRecord;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The model of one group stream. Each commit also writes its own number under a reserved key, so every state names the
 * commit that produced it. The commits form a tree, because a commit whose owner fails may or may not be stored.
 */
final class GroupHistory {
    /** A commit, with the state that results from it. The root is the empty state. */
    record Commit(@Nullable Commit parent, int depth, List<GroupRecord> changes, List<GroupRecord> state) {
        boolean includes(Commit earlier) {
            Commit ancestor = this;
            while (ancestor.depth > earlier.depth) {
                ancestor = Objects.requireNonNull(ancestor.parent);
            }
            return ancestor.changes.equals(earlier.changes);
        }
    }

    private final String prefix;
    private final List<Commit> commits = new ArrayList<>(List.of(new Commit(null, 0, List.of(), List.of())));
    private final TreeMap<Long, Commit> acknowledgedByTime = new TreeMap<>();
    private Commit lastAcknowledged = commits.get(0);

    GroupHistory(int index) {
        this.prefix = index + "/";
    }

    /** Returns a change of this stream. A null value deletes the key. */
    GroupRecord change(String key, @Nullable String value) {
        return new GroupRecord((prefix + key).getBytes(UTF_8), value == null ? null : value.getBytes(UTF_8));
    }

    /** Adds a commit that an owner is about to append after {@code parent}. */
    Commit commit(Commit parent, List<GroupRecord> changes) {
        List<GroupRecord> all = new ArrayList<>(changes);
        all.add(change("commit", Integer.toString(commits.size())));
        List<GroupRecord> state = new ArrayList<>(parent.state());
        for (GroupRecord change : all) {
            state.removeIf(old -> Arrays.equals(old.key(), change.key()));
            if (change.value() != null) {
                state.add(change);
            }
        }
        Commit commit = new Commit(parent, parent.depth() + 1, all, state);
        commits.add(commit);
        return commit;
    }

    void acknowledged(Commit commit, long nanos) {
        boolean later = commit.depth() > lastAcknowledged.depth();
        StreamHistory.require(
                later ? commit.includes(lastAcknowledged) : lastAcknowledged.includes(commit),
                "G1",
                "two owners acknowledged conflicting commits: %s and %s",
                describe(commit.changes()),
                describe(lastAcknowledged.changes()));
        if (later) {
            lastAcknowledged = commit;
            acknowledgedByTime.put(nanos, commit);
        }
    }

    Commit lastAcknowledgedAt(long nanos) {
        Map.Entry<Long, Commit> found = acknowledgedByTime.floorEntry(nanos);
        return found == null ? commits.get(0) : found.getValue();
    }

    Commit lastAcknowledged() {
        return lastAcknowledged;
    }

    /**
     * Checks this stream's part of a state that was read, and returns the commit that produced the state.
     *
     * @param required a commit that the state must include, or null
     */
    Commit check(List<GroupRecord> records, @Nullable Commit required) {
        List<String> found = describe(records).stream()
                .filter(record -> record.startsWith(prefix))
                .toList();
        String numberKey = prefix + "commit=";
        Commit commit = commits.get(found.stream()
                .filter(record -> record.startsWith(numberKey))
                .mapToInt(record -> Integer.parseInt(record.substring(numberKey.length())))
                .findFirst()
                .orElse(0));
        StreamHistory.require(
                required == null || commit.includes(required), "G1", "an acknowledged commit is missing in %s", found);
        List<String> expected = describe(commit.state());
        StreamHistory.require(found.equals(expected), "G2", "the state is %s, but must be %s", found, expected);
        return commit;
    }

    private static List<String> describe(List<GroupRecord> records) {
        return records.stream()
                .map(record -> new String(record.key(), UTF_8) + "="
                        + (record.value() == null ? null : new String(record.value(), UTF_8)))
                .toList();
    }
}
