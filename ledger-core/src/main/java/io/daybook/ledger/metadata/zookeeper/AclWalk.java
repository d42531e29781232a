package io.daybook.ledger.metadata.zookeeper;

import static io.daybook.ledger.metadata.zookeeper.IdempotentRequests.exists;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.metadata.zookeeper.ZooKeeperSession.Request;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.apache.curator.framework.CuratorFramework;
import org.apache.zookeeper.data.ACL;

/**
 * One pass that gives some subtrees the same ACL. It writes only the nodes whose ACL differs, so repeating an
 * interrupted pass is cheap. Nodes that are deleted meanwhile are skipped.
 *
 * <p>Thread safety: confined to the loop.
 */
final class AclWalk {
    private static final int PARALLELISM = 100;

    private final IdempotentRequests requests;
    private final List<ACL> acl;
    private final boolean dryRun;
    private final LongConsumer progress;
    private final Loop loop;
    // The traversal is depth first, so that this queue never holds the paths of all ledgers.
    private final Deque<String> pending = new ArrayDeque<>();

    private long visited;
    private long changed;

    /** @param changed the nodes whose ACL differed */
    record Counts(long visited, long changed) {}

    /** @param progress receives the number of nodes visited since its last call */
    AclWalk(IdempotentRequests requests, List<ACL> acl, boolean dryRun, LongConsumer progress, Loop loop) {
        this.requests = requests;
        this.acl = acl;
        this.dryRun = dryRun;
        this.progress = progress;
        this.loop = loop;
    }

    /** Visits {@code roots} and their descendants. May be called from any thread, but only once. */
    Promise<Counts> run(List<String> roots) {
        pending.addAll(roots);
        return Async.on(loop, this::visitPending).thenApply(done -> new Counts(visited, changed));
    }

    private Promise<Void> visitPending() {
        List<String> batch = Stream.generate(pending::removeLast)
                .limit(Math.min(pending.size(), PARALLELISM))
                .toList();
        return Async.forEach(loop, batch, PARALLELISM, this::visit).thenCompose(done -> {
            progress.accept(batch.size());
            return pending.isEmpty() ? loop.<Void>completed(null) : visitPending();
        });
    }

    private Promise<Void> visit(String path) {
        return requests.execute("reading the ACL of " + path, loop, Request.of(path, CuratorFramework::getACL))
                .thenCompose(found -> exists(found)
                        ? update(path, found.getACLList()).thenCompose(done -> listChildren(path))
                        : loop.<Void>completed(null));
    }

    private Promise<Void> update(String path, List<ACL> present) {
        visited++;
        if (Set.copyOf(present).equals(Set.copyOf(acl))) {
            return loop.completed(null);
        }
        changed++;
        Request request = Request.of(path, curator -> curator.setACL().withACL(acl));
        return dryRun
                ? loop.completed(null)
                : requests.execute("protecting " + path, loop, request).thenAccept(response -> {});
    }

    private Promise<Void> listChildren(String path) {
        return requests.execute("listing " + path, loop, Request.of(path, CuratorFramework::getChildren))
                .thenAccept(response -> {
                    if (exists(response)) {
                        response.getChildren().forEach(name -> pending.add(path + "/" + name));
                    }
                });
    }
}
