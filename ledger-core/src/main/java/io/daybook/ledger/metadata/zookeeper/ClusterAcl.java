package io.daybook.ledger.metadata.zookeeper;

import static io.daybook.ledger.metadata.zookeeper.IdempotentRequests.exists;
import static io.daybook.ledger.metadata.zookeeper.ZooKeeperSession.ANY_SESSION;

import io.daybook.base.config.Secret;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.zookeeper.ZooKeeperSession.Request;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.curator.framework.CuratorFramework;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.data.ACL;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The ACL of a cluster's metadata, as one client sets and follows it. ZooKeeper has no watches for ACLs, so a client
 * with credentials polls the ACL of the ledgers root, and its credentials file.
 *
 * <p>While that ACL lists several passwords, the client keeps an ephemeral node that says which one is in its file.
 * {@link PasswordRotation} reads these nodes before it removes a password.
 *
 * <p>Thread safety: may be called from any thread. The polling is confined to the session's loop.
 */
final class ClusterAcl {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterAcl.class);
    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(2);

    private final MetadataUri uri;
    private final ZooKeeperSession session;
    private final IdempotentRequests requests;
    private final NodeAccess access;

    /** The path and the data of this client's ephemeral node, or the empty string if it has none. */
    private String reported = "";

    ClusterAcl(MetadataUri uri, ZooKeeperSession session, IdempotentRequests requests, NodeAccess access) {
        this.uri = uri;
        this.session = session;
        this.requests = requests;
        this.access = access;
    }

    /** Returns whether a client of {@code uri} has an identity that ACLs can list. */
    static boolean hasCredentials(MetadataUri uri) {
        return uri.credentials() != null || uri.security().sasl().on();
    }

    /** Returns the parent of the nodes in which clients report their passwords. */
    static String loginsPath(MetadataUri uri) {
        return uri.root() + "-daybook/logins";
    }

    boolean restricted() {
        return access.restricted();
    }

    /** Starts the polling, once the session is connected and has read the ACL. Completes on the session's loop. */
    Promise<Void> follow() {
        new PeriodicTask(session.loop(), "refresh of the ACL", REFRESH_INTERVAL, this::refresh).start(REFRESH_INTERVAL);
        return reportPassword();
    }

    private Promise<Void> refresh() {
        session.reloadLogin();
        // A failed refresh leaves the ACL of new nodes as it is. The session logs the loss of a connection.
        return ignoringFailure(session.readRootAcl()).thenCompose(done -> reportPassword());
    }

    private Promise<Void> reportPassword() {
        Secret login = session.login();
        long id = session.id();
        String path = loginsPath(uri) + "/" + Long.toHexString(id);
        boolean rotating = login != null && NodeAccess.passwords(access.getDefaultAcl()) > 1;
        String data = login != null && rotating
                ? "%s\nprocess %d at %s"
                        .formatted(
                                Logins.identity(login).getId(),
                                ProcessHandle.current().pid(),
                                session.localHost())
                : "";
        String report = rotating ? path + data : "";
        if (report.equals(reported)) {
            return session.loop().completed(null);
        }
        CompletableFuture<?> written = rotating
                ? write(path, data.getBytes(StandardCharsets.UTF_8), id)
                : session.send(ANY_SESSION, Code.NONODE, Request.of(path, CuratorFramework::delete));
        return ignoringFailure(session.loop().adopt(written).thenRun(() -> reported = report));
    }

    private CompletableFuture<?> write(String path, byte[] data, long id) {
        Request create = (curator, callback) -> curator.create()
                .withMode(CreateMode.EPHEMERAL)
                .inBackground(callback)
                .forPath(path, data);
        Request update =
                (curator, callback) -> curator.setData().inBackground(callback).forPath(path, data);
        return session.send(id, Code.NODEEXISTS, create).thenCompose(done -> session.send(id, Code.OK, update));
    }

    private Promise<Void> ignoringFailure(CompletableFuture<?> step) {
        return session.loop().adopt(step.handle((result, failure) -> {
            if (failure != null) {
                LOG.debug("the next refresh of the ACL repeats a step that has failed", failure);
            }
            return null;
        }));
    }

    /** Gives the subtree at {@code path} the ACL of the ledgers root, which it first restricts if that is open. */
    Promise<Void> protect(String path, Loop loop) {
        if (!hasCredentials(uri)) {
            return loop.failed(new MetaException(
                    Kind.REFUSED,
                    ("cannot protect the metadata without credentials, because no client could use it afterwards; add"
                                    + " their file to the metadata URI, as in %s?credentials=FILE, or set metadata.sasl.*")
                            .formatted(uri)));
        }
        return read(uri.root(), loop)
                .thenCompose(root -> root.isEmpty()
                        ? read(path, loop).thenCompose(own -> restrict(path, own, loop))
                        : restrict(uri.root(), root, loop))
                .thenCompose(acl -> {
                    if (acl.isEmpty()) {
                        return loop.<Void>completed(null);
                    }
                    access.follow(acl);
                    return new AclWalk(requests, acl, false, visited -> {}, loop)
                            .run(List.of(path))
                            .thenAccept(counts -> {});
                });
    }

    /**
     * Restricts one node to this client's credentials, and returns its ACL. An ACL that is already restricted stays, so
     * that {@code cluster init --acl} does not undo a password rotation that is in progress.
     */
    private Promise<List<ACL>> restrict(String path, List<ACL> present, Loop loop) {
        if (present.isEmpty() || NodeAccess.isInherited(present)) {
            return loop.completed(present);
        }
        // Only the server knows the identities of this client, such as the short name of a Kerberos principal. They
        // include the subject of its TLS certificate, which must not have access without the password.
        return set(path, Ids.CREATOR_ALL_ACL, loop)
                .thenCompose(done -> read(path, loop))
                .thenCompose(identities -> {
                    List<ACL> shared = identities.stream()
                            .filter(entry -> NodeAccess.isShared(entry) && !Logins.hasByteOrderMark(entry))
                            .collect(Collectors.toCollection(ArrayList::new));
                    return shared.isEmpty()
                            ? set(path, present, loop)
                                    .thenCompose(restored -> loop.failed(
                                            ResultCodes.failure(Code.INVALIDACL, "protecting " + path, uri)))
                            : set(path, shared, loop).thenApply(done -> shared);
                });
    }

    /** Returns the ACL of a node, or an empty list if the node does not exist. */
    Promise<List<ACL>> read(String path, Loop loop) {
        return requests.execute("reading the ACL of " + path, loop, Request.of(path, CuratorFramework::getACL))
                .thenApply(response -> exists(response) ? response.getACLList() : List.of());
    }

    Promise<Void> set(String path, List<ACL> acl, Loop loop) {
        return requests.execute(
                        "protecting " + path,
                        loop,
                        Request.of(path, curator -> curator.setACL().withACL(acl)))
                .thenAccept(response -> {});
    }
}
