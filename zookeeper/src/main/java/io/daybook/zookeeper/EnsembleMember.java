package io.daybook.zookeeper;

import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.file.DirectoryLock;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.JvmHost;
import io.daybook.base.time.SystemClock;
import io.daybook.base.tls.TlsContexts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.apache.zookeeper.server.quorum.Leader;
import org.apache.zookeeper.server.quorum.QuorumPeer;
import org.apache.zookeeper.util.ServiceUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one member of a ZooKeeper ensemble, from its start until it is closed or fails.
 *
 * <p>Thread safety: ZooKeeper has its own threads. A monitor loop polls the member's state, publishes it as
 * {@link #status}, and performs the shutdown.
 */
final class EnsembleMember implements MetadataServer {
    private static final Logger LOG = LoggerFactory.getLogger(EnsembleMember.class);
    private static final long POLL_INTERVAL_NANOS = Duration.ofMillis(50).toNanos();
    private static final long WARN_AFTER_NANOS = Duration.ofSeconds(2).toNanos();
    private static final long STOP_TIMEOUT_MILLIS = 10_000;

    private final ZooKeeperConfig config;
    private final MemberFiles directory;
    private final DirectoryLock lock;
    private final CompletableFuture<Void> serving = new CompletableFuture<>();
    private final CompletableFuture<Void> stopRequested = new CompletableFuture<>();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final MemberPeer peer;
    private final ClientPort clients;
    private final SnapshotPurger purger;
    private final ThreadLoop monitor;

    private volatile ServerStatus status = ServerStatus.unavailable("the server is starting", 0);
    // The fields below belong to the monitor loop.
    private long problemSinceNanos = SystemClock.INSTANCE.nanos();
    private long lastProgressNanos = problemSinceNanos;
    private @Nullable String loggedProblem;

    private EnsembleMember(ZooKeeperConfig config, MemberFiles directory, DirectoryLock lock, @Nullable TlsContexts tls)
            throws IOException {
        this.config = config;
        this.directory = directory;
        this.lock = lock;
        MonitoredStorage files = new MonitoredStorage(directory.prepareStorage(), stopRequested::completeExceptionally);
        directory.claimMember(config);
        this.peer = new MemberPeer(config, directory, files, stopRequested::completeExceptionally);
        this.clients = new ClientPort(config.bind(), tls, config.migration() != TlsMigration.OFF, JvmHost.filesLeft());
        this.purger = new SnapshotPurger(files);
        this.monitor = ThreadLoop.start("db-zookeeper-member", SystemClock.INSTANCE);
    }

    /**
     * Starts a member, and returns without waiting for a quorum.
     *
     * @throws MetadataServerException.Refused if the member cannot start; nothing is left running then
     */
    static EnsembleMember start(Path path, ZooKeeperConfig config, @Nullable TlsContexts tls) {
        for (int port : List.of(
                config.bind().port(), config.self().quorumPort(), config.self().electionPort())) {
            ClientPort.checkFree(new HostPort(config.bind().host(), port));
        }
        MemberPeer.configureLibrary();
        DirectoryLock lock =
                DirectoryLock.acquire(List.of(path), "ZooKeeper server", MetadataServerException.Refused::new);
        MemberFiles directory = new MemberFiles(path);
        Callable<EnsembleMember> start = () -> new EnsembleMember(config, directory, lock, tls).run();
        try {
            return tls == null ? start.call() : QuorumTls.runWith(tls, config, start);
        } catch (Exception failure) {
            // ZooKeeper declares several checked exceptions.
            lock.close();
            throw directory.cannotStart(failure);
        }
    }

    private EnsembleMember run() {
        // ZooKeeper expects that this call does not return. The command exits after it has reported the failure.
        ServiceUtils.setSystemExitProcedure(code -> {
            IllegalStateException fatal = new IllegalStateException("fatal error with ZooKeeper's exit code " + code);
            stopRequested.completeExceptionally(fatal);
            throw fatal;
        });
        try {
            peer.setCnxnFactory(clients.factory());
            peer.start();
        } catch (Exception failure) {
            // Netty throws a checked exception without declaring it.
            stopComponents();
            monitor.close();
            throw failure;
        }
        purger.start();
        monitor.execute(this::poll);
        stopRequested.whenCompleteAsync((done, failure) -> shutDown(failure), monitor);
        return this;
    }

    // ---- monitoring

    private void poll() {
        if (stopRequested.isDone()) {
            return;
        }
        if (!peer.isAlive()) {
            stopRequested.completeExceptionally(new IllegalStateException("the quorum thread has ended"));
            return;
        }
        long now = SystemClock.INSTANCE.nanos();
        ZooKeeperServer active = peer.getActiveServer();
        if (active != null && active.isRunning() && peer.getZabState() == QuorumPeer.ZabState.BROADCAST) {
            onServing(active);
        } else {
            onUnavailable(now);
        }
        // Election connections have no timeout. After a partition, TCP's backoff could keep them silent for minutes.
        if (peer.getPeerState() != QuorumPeer.ServerState.LOOKING) {
            lastProgressNanos = now;
        } else if (now - lastProgressNanos > config.syncTimeout().toNanos()) {
            lastProgressNanos = now;
            peer.reconnect();
        }
        monitor.schedule(POLL_INTERVAL_NANOS, this::poll);
    }

    private void onServing(ZooKeeperServer active) {
        Leader leader = peer.leader;
        String role = leader == null ? ServerStatus.FOLLOWER : ServerStatus.LEADER;
        int followers = leader == null
                ? 0
                : (int) leader.getForwardingFollowers().stream()
                                .filter(follower -> follower.synced())
                                .count()
                        - leader.getNonVotingFollowers().size();
        boolean elected = !active.equals(status.active());
        if (elected && loggedProblem != null && serving.isDone()) {
            // INFO is hidden by default, and an operator who has seen the warning about an outage must see its end.
            LOG.warn("ZooKeeper member {} serves clients again, as {}", config.id(), role);
        } else if (elected) {
            LOG.info("ZooKeeper member {} serves clients as {}", config.id(), role);
        }
        loggedProblem = null;
        try {
            if (!serving.isDone()) {
                directory.recordMembers(config);
            }
            status = new ServerStatus(
                    role, active, null, Math.max(0, followers), status.elections() + (elected ? 1 : 0));
            serving.complete(null);
        } catch (IOException failure) {
            stopRequested.completeExceptionally(failure);
        }
    }

    private void onUnavailable(long now) {
        String problem = describeProblem();
        if (!problem.equals(status.problem())) {
            problemSinceNanos = now;
        }
        status = ServerStatus.unavailable(problem, status.elections());
        // Only a lasting problem is logged, because a member appears to be unreachable whenever it reconnects.
        if (now - problemSinceNanos > WARN_AFTER_NANOS && !problem.equals(loggedProblem)) {
            loggedProblem = problem;
            LOG.warn("ZooKeeper member {} does not serve clients: {}", config.id(), problem);
        }
    }

    private String describeProblem() {
        if (peer.getPeerState() != QuorumPeer.ServerState.LOOKING) {
            return "the elected leader and its followers are synchronizing";
        }
        List<Long> unreachable = peer.unreachable();
        String missing = config.servers().stream()
                .filter(member -> unreachable.contains((long) member.id()))
                .map(member -> member.id() + " (" + member.election() + ")")
                .collect(Collectors.joining(", "));
        return (peer.isEmpty()
                        ? "this member has no data yet, and waits until the others have a leader or all members run"
                        : "there is no quorum")
                + (missing.isEmpty() ? "" : "; not connected to " + missing);
    }

    // ---- stopping

    private void shutDown(@Nullable Throwable failure) {
        HostPort address = new HostPort(config.advertisedHost(), port());
        status = ServerStatus.unavailable("the server is stopping", status.elections());
        try {
            stopComponents();
        } finally {
            lock.close();
            if (failure == null) {
                ended.complete(null);
            } else {
                ended.completeExceptionally(
                        failure instanceof MetadataServerException ? failure : directory.stopped(address, failure));
            }
            monitor.close();
        }
    }

    private void stopComponents() {
        purger.close();
        peer.shutdown();
        clients.close();
        try {
            peer.join(STOP_TIMEOUT_MILLIS);
        } catch (InterruptedException interrupted) {
            LOG.warn("interrupted while waiting for ZooKeeper member {} to stop", config.id());
        }
    }

    @Override
    public int port() {
        return clients.factory().getLocalPort();
    }

    @Override
    public ServerStatus status() {
        return status;
    }

    @Override
    public CompletableFuture<Void> serving() {
        return serving;
    }

    @Override
    public CompletableFuture<Void> ended() {
        return ended;
    }

    @Override
    public void close() {
        stopRequested.complete(null);
        ended.handle((done, failure) -> done).join();
    }
}
