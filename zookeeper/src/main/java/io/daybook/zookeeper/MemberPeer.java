package io.daybook.zookeeper;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.apache.zookeeper.server.ZKDatabase;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;
import org.apache.zookeeper.server.quorum.Election;
import org.apache.zookeeper.server.quorum.Follower;
import org.apache.zookeeper.server.quorum.MultipleAddresses;
import org.apache.zookeeper.server.quorum.QuorumCnxManager;
import org.apache.zookeeper.server.quorum.QuorumPeer;
import org.apache.zookeeper.server.quorum.auth.NullQuorumAuthLearner;
import org.apache.zookeeper.server.quorum.auth.NullQuorumAuthServer;
import org.apache.zookeeper.server.quorum.flexible.QuorumMaj;
import org.apache.zookeeper.server.quorum.flexible.QuorumVerifier;
import org.jspecify.annotations.Nullable;

/**
 * ZooKeeper's quorum peer, adapted to Daybook's settings. It listens on the bind address instead of its advertised
 * name, resolves the other members' names for each connection, uses a {@link GuardedElection}, and reports failures
 * that ZooKeeper would retry forever.
 */
final class MemberPeer extends QuorumPeer {
    // How long a follower tries to reach an elected leader, which may have failed since the election.
    private static final int LEADER_CONNECT_TICKS = 6;
    private static final int CONNECTION_THREADS = 20;

    private final ZooKeeperConfig config;
    private final MemberFiles directory;
    private final Consumer<Exception> onFailure;
    private volatile @Nullable GuardedElection election;

    MemberPeer(ZooKeeperConfig config, MemberFiles directory, FileTxnSnapLog files, Consumer<Exception> onFailure)
            throws IOException {
        this.config = config;
        this.directory = directory;
        this.onFailure = onFailure;
        setMyid(config.id());
        setTxnFactory(files);
        setZKDatabase(new ZKDatabase(files));
        setTickTime(MetadataServer.TICK_MILLIS);
        setSyncLimit(ticks(config.syncTimeout()));
        setInitLimit(ticks(config.initTimeout()));
        setConnectToLearnerMasterLimit(LEADER_CONNECT_TICKS);
        setMinSessionTimeout(MetadataServer.SESSION_MILLIS_MIN);
        setMaxSessionTimeout(MetadataServer.SESSION_MILLIS_MAX);
        setMultiAddressEnabled(false);
        setMultiAddressReachabilityCheckEnabled(false);
        setSslQuorum(config.tls() != null && config.migration() != TlsMigration.ACCEPT);
        setUsePortUnification(config.migration() != TlsMigration.OFF);
        Map<Long, QuorumServer> view = new HashMap<>();
        for (MemberAddress member : config.servers()) {
            view.put(
                    (long) member.id(),
                    new QuorumServer(
                            member.id(),
                            InetSocketAddress.createUnresolved(member.host(), member.quorumPort()),
                            InetSocketAddress.createUnresolved(member.host(), member.electionPort())));
        }
        setQuorumVerifier(new QuorumMaj(view), false);
        initConfigInZKDatabase();
    }

    /** Sets the options that ZooKeeper reads only from system properties. Call this before creating a peer. */
    static void configureLibrary() {
        System.setProperty("zookeeper.admin.enableServer", "false");
        Map<String, String> defaults = Map.of(
                // By default, the interval between attempts to reach other members grows to a minute.
                "zookeeper.fastleader.maxNotificationInterval", "1000",
                "zookeeper.cnxTimeout", "2000",
                // An elected leader gives up early if a member that voted for it is still looking for a leader.
                "zookeeper.leader.maxTimeToWaitForEpoch", "3000",
                // Writing to or closing a TLS socket can block for minutes if packets are dropped.
                "zookeeper.learner.asyncSending", "true",
                "zookeeper.learner.closeSocketAsync", "true",
                "zookeeper.leader.closeSocketAsync", "true",
                "zookeeper.tcpKeepAlive", "true");
        defaults.forEach(System.getProperties()::putIfAbsent);
    }

    private static int ticks(Duration timeout) {
        return (int) ((timeout.toMillis() + MetadataServer.TICK_MILLIS - 1) / MetadataServer.TICK_MILLIS);
    }

    // ---- addresses

    @Override
    public MultipleAddresses getQuorumAddress() {
        return new MultipleAddresses(
                new InetSocketAddress(config.bind().host(), config.self().quorumPort()));
    }

    @Override
    public MultipleAddresses getElectionAddress() {
        return new MultipleAddresses(
                new InetSocketAddress(config.bind().host(), config.self().electionPort()));
    }

    /** Does nothing. ZooKeeper calls this under locks, where one slow DNS query would delay the votes to all members. */
    @Override
    public void recreateSocketAddresses(long id) {}

    /**
     * Ignores the member list that accompanies each vote. Dynamic reconfiguration is off, so ZooKeeper would only
     * resolve all names in the list and then discard it.
     */
    @Override
    public QuorumVerifier configFromString(String members) {
        return new QuorumMaj(getView());
    }

    @Override
    public QuorumCnxManager createCnxnManager() {
        // The last argument moves handshakes off the listener's thread, so that a silent peer cannot block the port.
        return new QuorumCnxManager(
                this,
                getMyId(),
                getView(),
                new NullQuorumAuthServer(),
                new NullQuorumAuthLearner(),
                getTickTime() * getSyncLimit(),
                false,
                CONNECTION_THREADS,
                true) {
            /** Prefers the configured name, freshly resolved, to the bind address that the other member has sent. */
            @Override
            public void initiateConnection(MultipleAddresses announced, Long id) {
                for (MemberAddress member : config.servers()) {
                    if (member.id() == id) {
                        super.initiateConnection(
                                new MultipleAddresses(new InetSocketAddress(member.host(), member.electionPort())), id);
                        return;
                    }
                }
                super.initiateConnection(announced, id);
            }
        };
    }

    // ---- elections

    @Override
    protected Election createElectionAlgorithm(int type) {
        QuorumCnxManager connections = createCnxnManager();
        GuardedElection created = new GuardedElection(this, connections, this::isEmpty);
        election = created;
        connections.listener.start();
        created.start();
        return created;
    }

    @Override
    public long getLastLoggedZxid() {
        GuardedElection current = election;
        return current != null && current.abstains() ? GuardedElection.ABSTAINING : super.getLastLoggedZxid();
    }

    /** Returns whether this member has never had a complete copy of the data. */
    boolean isEmpty() {
        try {
            return getCurrentEpoch() == 0 && !hasStandaloneData();
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    private boolean hasStandaloneData() throws IOException {
        return (getAcceptedEpoch() == 0 || directory.hasServedAlone())
                && getZkDb().getDataTreeLastProcessedZxid() > 0;
    }

    /** Returns the ids of the members to which there is no election connection. */
    List<Long> unreachable() {
        return Objects.requireNonNull(election).unreachable();
    }

    /** Closes the election connections. ZooKeeper opens new ones and sends its latest vote again. */
    void reconnect() {
        Objects.requireNonNull(election).getCnxManager().softHalt();
    }

    /** Stops a former standalone server that has lost its first election, because a follower's data is overwritten. */
    @Override
    protected Follower makeFollower(FileTxnSnapLog files) throws IOException {
        if (hasStandaloneData()) {
            MetadataServerException.Refused refused = new MetadataServerException.Refused(
                    "%s holds the data of a standalone server, and joining the ensemble would replace it with the data of member %d. To keep this data, start all other members with empty directories; to discard it, empty this directory"
                            .formatted(config.data(), getCurrentVote().getId()));
            onFailure.accept(refused);
            throw refused;
        }
        return super.makeFollower(files);
    }

    // ---- failures of the disk

    @Override
    public void setAcceptedEpoch(long epoch) throws IOException {
        try {
            super.setAcceptedEpoch(epoch);
        } catch (IOException failure) {
            onFailure.accept(failure);
            throw failure;
        }
    }

    @Override
    public void setCurrentEpoch(long epoch) throws IOException {
        try {
            super.setCurrentEpoch(epoch);
        } catch (IOException failure) {
            onFailure.accept(failure);
            throw failure;
        }
    }
}
