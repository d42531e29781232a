package io.daybook.sim;

import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.base.seam.MetaStore.Op;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The simulated ZooKeeper service: a linearizable tree of nodes that all {@link SimMetaStore} clients share, with
 * methods to inject faults.
 */
public final class SimMetadata {
    // How long a deleted node remains available to stale reads.
    private static final long DELETED_NODE_RETENTION_NANOS = 60_000_000_000L;

    private final SimWorld world;
    private final SimZnode root = new SimZnode("/", null);
    private final Map<Long, SimMetaStore> sessions = new LinkedHashMap<>();
    private final List<Runnable> outageWatchers = new ArrayList<>();
    private final Set<SimMetaStore> treeWatchers = new LinkedHashSet<>();
    private boolean treeWatches = true;
    private Duration sessionTimeout = Duration.ofSeconds(10);
    private long clockOffsetMillis;
    private long change;

    private long nextSession = 1_000;
    private boolean outage;
    private @Nullable Boolean loseNext;

    SimMetadata(SimWorld world) {
        this.world = world;
        root.update(0, new Node(new byte[0], 0, 0, 0, 0));
    }

    // ---- fault injection and inspection

    /** Starts or ends an outage. During an outage no request is served, but sessions do not expire. */
    public void outage(boolean on) {
        if (outage != on) {
            world.note(SimWorld.METADATA, "outage", on ? 1 : 0, 0);
            outage = on;
            List.copyOf(outageWatchers).forEach(Runnable::run);
        }
    }

    /**
     * Expires the current session of {@code node} and deletes its ephemeral nodes. The client notices shortly
     * afterwards.
     */
    public void expireSession(String node) {
        for (SimMetaStore client : List.copyOf(sessions.values())) {
            if (client.node().name().equals(node)) {
                client.expire();
            }
        }
    }

    /**
     * Deletes all nodes and expires all sessions, as if the servers had restarted with empty disks.
     *
     * @return an action that undoes the loss: it replaces the whole tree with the persistent nodes that this call
     *     deleted
     */
    public Runnable lose() {
        Map<String, Node> lost = new LinkedHashMap<>();
        collect(root, lost);
        replaceAll(Map.of());
        return () -> replaceAll(lost);
    }

    /** A copy of all nodes, including ephemeral ones, with their versions and sequence counters. */
    public static final class Backup {
        private final Map<String, Node> nodes = new LinkedHashMap<>();
        private final Map<String, Integer> sequences = new LinkedHashMap<>();
        private final Set<Long> sessions = new LinkedHashSet<>();

        private Backup() {}
    }

    /** Takes a backup. It can be restored any number of times. */
    public Backup backup() {
        Backup backup = new Backup();
        backup.sessions.addAll(sessions.keySet());
        backup.nodes.put("/", root.now());
        collect(root, backup.nodes);
        backup.nodes
                .keySet()
                .forEach(path -> backup.sequences.put(path, findOrAdd(path).sequence()));
        return backup;
    }

    /**
     * Restores a backup. Nodes, versions and sequence counters are rolled back, and no read returns a later state
     * again. All sessions end. As in ZooKeeper, the ephemeral nodes of the backup reappear and stay for one session
     * timeout. {@link #changes} is not rolled back, so transaction ids stay above those in the backup.
     */
    public void restore(Backup backup) {
        restore(backup, node -> false);
    }

    /**
     * Restores a backup during an outage that is so short that sessions can survive it.
     *
     * @param keepsSession selects the nodes that keep their session, provided that the backup contains it
     */
    public void restore(Backup backup, Predicate<String> keepsSession) {
        Set<Long> kept = new LinkedHashSet<>();
        world.note(SimWorld.METADATA, "restored", backup.nodes.size(), 0);
        new LinkedHashMap<>(sessions).forEach((session, client) -> {
            if (backup.sessions.contains(session)
                    && keepsSession.test(client.node().name())) {
                kept.add(session);
                client.disconnect();
            } else {
                client.expire();
            }
        });
        sessions.keySet().retainAll(kept);
        change++;
        backup.nodes.keySet().forEach(this::findOrAdd);
        reset(root, backup);
        Set<Long> owners = new LinkedHashSet<>();
        backup.nodes.values().forEach(node -> owners.add(node.ephemeralOwner()));
        owners.remove(0L);
        owners.removeAll(sessions.keySet());
        world.after(sessionTimeout.toNanos(), true, () -> owners.forEach(this::removeEphemeralNodes));
    }

    private void reset(SimZnode node, Backup backup) {
        node.reset(change, backup.nodes.get(node.path()), backup.sequences.getOrDefault(node.path(), 0));
        node.all().forEach(child -> reset(child, backup));
    }

    private void replaceAll(Map<String, Node> nodes) {
        world.note(SimWorld.METADATA, "replaced", nodes.size(), 0);
        change++;
        Map<String, Node> old = new LinkedHashMap<>();
        collect(root, old);
        List<SimZnode> touched = new ArrayList<>();
        for (String path : old.keySet()) {
            touched.add(findOrAdd(path));
            findOrAdd(path).update(change, null);
        }
        nodes.forEach((path, node) -> {
            if (node.ephemeralOwner() == 0) {
                touched.add(findOrAdd(path));
                findOrAdd(path).update(change, node);
            }
        });
        touched.forEach(this::notifyWatchers);
        List.copyOf(sessions.values()).forEach(SimMetaStore::expire);
    }

    private static void collect(SimZnode at, Map<String, Node> nodes) {
        for (SimZnode child : at.all()) {
            Node now = child.now();
            if (now != null) {
                nodes.put(child.path(), now);
            }
            collect(child, nodes);
        }
    }

    /** Moves the clock that provides the creation time of new nodes. */
    public void stepClock(Duration by) {
        clockOffsetMillis += by.toMillis();
    }

    private long millis() {
        return SimClock.EPOCH_MILLIS + clockOffsetMillis + world.now() / 1_000_000;
    }

    /** Drops the response to the next write. {@code applied} says whether the write itself takes effect. */
    public void loseNextReply(boolean applied) {
        loseNext = applied;
    }

    /** Sets how long a session survives without a connection. The default is 10 s. */
    public void sessionTimeout(Duration timeout) {
        sessionTimeout = timeout;
    }

    /** Returns the current state of a node, or null if it does not exist. For use by checks. */
    public @Nullable Node node(String path) {
        SimZnode found = find(path);
        return found == null ? null : found.now();
    }

    /** Returns the current names of the children of {@code path}. For use by checks. */
    public List<String> children(String path) {
        SimZnode found = find(path);
        return found == null || found.now() == null ? List.of() : found.namesAt(change);
    }

    /** Returns a counter that grows with every change, so that observers can skip their checks when nothing changed. */
    public long changes() {
        return change;
    }

    /** Makes the service ignore later tree watches, as an old ZooKeeper does. */
    public void disableTreeWatches() {
        treeWatches = false;
    }

    /** Returns the number of open sessions. */
    public int sessionCount() {
        return sessions.size();
    }

    // ---- for the clients

    boolean supportsTreeWatches() {
        return treeWatches;
    }

    void watchTrees(SimMetaStore client) {
        treeWatchers.add(client);
    }

    void unwatchTrees(SimMetaStore client) {
        treeWatchers.remove(client);
    }

    private void notifyWatchers(SimZnode node) {
        node.notifyWatchers();
        treeWatchers.forEach(client -> client.onChanged(node.path()));
    }

    boolean isInOutage() {
        return outage;
    }

    void watchOutage(Runnable changed) {
        outageWatchers.add(changed);
    }

    void unwatchOutage(Runnable changed) {
        outageWatchers.remove(changed);
    }

    public Duration sessionTimeout() {
        return sessionTimeout;
    }

    /**
     * Decides whether the response to a write is lost. Returns null if the response is delivered, true if it is lost
     * and the write is applied, and false if it is lost and the write is not applied.
     */
    @Nullable
    Boolean loseReply() {
        Boolean forced = loseNext;
        loseNext = null;
        if (forced != null) {
            return forced;
        }
        return world.injects(SimFault.META_LOST_REPLY, world.faults().metaLostReply)
                ? world.chaos().flip()
                : null;
    }

    long change() {
        return change;
    }

    long openSession(SimMetaStore client) {
        long session = nextSession++;
        sessions.put(session, client);
        return session;
    }

    boolean isOpen(long session) {
        return sessions.containsKey(session);
    }

    /** Ends the session and removes its ephemeral nodes. */
    void endSession(long session) {
        if (sessions.remove(session) == null) {
            return;
        }
        world.note(SimWorld.METADATA, "session ends", session, 0);
        removeEphemeralNodes(session);
    }

    private void removeEphemeralNodes(long session) {
        List<SimZnode> owned = new ArrayList<>();
        collect(root, session, owned);
        if (!owned.isEmpty()) {
            change++;
            Set<SimZnode> touched = new LinkedHashSet<>();
            for (SimZnode node : owned) {
                remove(node, touched);
            }
            touched.forEach(this::notifyWatchers);
        }
    }

    @Nullable
    Node get(String path, long at) {
        SimZnode found = find(path);
        return found == null ? null : found.at(at);
    }

    @Nullable
    List<String> children(String path, long at) {
        SimZnode found = find(path);
        return found == null || found.at(at) == null ? null : found.namesAt(at);
    }

    String create(String path, byte[] data, Mode mode, long session) {
        String[] created = new String[1];
        write(touched -> created[0] = create(path, data, mode, session, touched));
        return created[0];
    }

    /**
     * Creates the missing nodes of a path. This is one atomic write here, whereas ZooKeeper needs one write per node.
     */
    void ensure(String path) {
        write(touched -> {
            for (int slash = path.indexOf('/', 1); ; slash = path.indexOf('/', slash + 1)) {
                String upTo = slash < 0 ? path : path.substring(0, slash);
                SimZnode found = find(upTo);
                if (found == null || found.now() == null) {
                    create(upTo, new byte[0], Mode.PERSISTENT, 0, touched);
                }
                if (slash < 0) {
                    break;
                }
            }
        });
    }

    int set(String path, byte[] data, int expectedVersion) {
        int[] version = new int[1];
        write(touched -> version[0] = set(path, data, expectedVersion, touched));
        return version[0];
    }

    void delete(String path, int expectedVersion) {
        write(touched -> delete(path, expectedVersion, touched));
    }

    void multi(List<Op> operations, long session) {
        write(touched -> {
            for (Op op : operations) {
                if (op instanceof Op.Create create) {
                    create(create.path(), create.data(), create.mode(), session, touched);
                } else if (op instanceof Op.Set set) {
                    set(set.path(), set.data(), set.expectedVersion(), touched);
                } else if (op instanceof Op.Delete delete) {
                    delete(delete.path(), delete.expectedVersion(), touched);
                } else if (op instanceof Op.CheckVersion check) {
                    require(check.path(), check.expectedVersion());
                }
            }
        });
    }

    /**
     * Returns the tree entry for {@code path}, and adds an empty entry if there is none, so that the path can be
     * watched.
     */
    SimZnode findOrAdd(String path) {
        SimZnode at = root;
        for (String step : steps(path)) {
            at = at.childOrNew(step);
        }
        return at;
    }

    void heal() {
        loseNext = null;
        outage(false);
    }

    // ---- helpers

    private interface Write {
        void on(Set<SimZnode> touched);
    }

    /** Applies a write atomically, and notifies the watchers if it succeeds. */
    private void write(Write write) {
        change++;
        Set<SimZnode> touched = new LinkedHashSet<>();
        try {
            write.on(touched);
        } catch (MetaException refused) {
            for (SimZnode node : touched) {
                node.undo(change);
            }
            throw refused;
        }
        touched.forEach(this::notifyWatchers);
    }

    private String create(String path, byte[] data, Mode mode, long session, Set<SimZnode> touched) {
        int slash = path.lastIndexOf('/');
        String parentPath = slash == 0 ? "/" : path.substring(0, slash);
        SimZnode parent = find(parentPath);
        Node parentNow = parent == null ? null : parent.now();
        if (parent == null || parentNow == null) {
            throw refused(MetaException.Kind.NO_NODE, "cannot create %s: there is no %s".formatted(path, parentPath));
        }
        String name = path.substring(slash + 1);
        if (mode == Mode.EPHEMERAL_SEQUENTIAL) {
            name += String.format(Locale.ROOT, "%010d", parent.nextSequence());
        }
        SimZnode node = parent.childOrNew(name);
        if (node.now() != null) {
            throw refused(MetaException.Kind.NODE_EXISTS, "cannot create %s: it exists".formatted(node.path()));
        }
        if (mode != Mode.EPHEMERAL_SEQUENTIAL) {
            // ZooKeeper's sequence counter also counts non-sequential children.
            parent.nextSequence();
        }
        long owner = mode == Mode.PERSISTENT ? 0 : session;
        touched.add(node);
        node.update(change, new Node(data.clone(), 0, 0, millis(), owner, millis(), change, change));
        childrenChanged(parent, parentNow, touched);
        return node.path();
    }

    private int set(String path, byte[] data, int expectedVersion, Set<SimZnode> touched) {
        SimZnode node = require(path, expectedVersion);
        Node old = Objects.requireNonNull(node.now());
        touched.add(node);
        node.update(
                change,
                new Node(
                        data.clone(),
                        old.version() + 1,
                        old.childrenVersion(),
                        old.createdMillis(),
                        old.ephemeralOwner(),
                        millis(),
                        old.createdTransaction(),
                        change));
        return old.version() + 1;
    }

    private void delete(String path, int expectedVersion, Set<SimZnode> touched) {
        SimZnode node = require(path, expectedVersion);
        if (node.hasChildren()) {
            throw refused(MetaException.Kind.NOT_EMPTY, "cannot delete %s: it has children".formatted(path));
        }
        remove(node, touched);
    }

    private void remove(SimZnode node, Set<SimZnode> touched) {
        SimZnode parent = Objects.requireNonNull(node.parent(), "the root cannot be removed");
        touched.add(node);
        node.update(change, null);
        childrenChanged(parent, Objects.requireNonNull(parent.now()), touched);
        world.after(DELETED_NODE_RETENTION_NANOS, true, () -> {
            if (node.isUnused()) {
                parent.removeChild(node);
            }
        });
    }

    private void childrenChanged(SimZnode parent, Node was, Set<SimZnode> touched) {
        touched.add(parent);
        parent.update(
                change,
                new Node(
                        was.data(),
                        was.version(),
                        was.childrenVersion() + 1,
                        was.createdMillis(),
                        was.ephemeralOwner(),
                        was.modifiedMillis(),
                        was.createdTransaction(),
                        was.modifiedTransaction()));
    }

    private SimZnode require(String path, int expectedVersion) {
        SimZnode node = find(path);
        Node now = node == null ? null : node.now();
        if (node == null || now == null) {
            throw refused(MetaException.Kind.NO_NODE, "there is no node %s".formatted(path));
        }
        if (expectedVersion != -1 && expectedVersion != now.version()) {
            throw refused(
                    MetaException.Kind.BAD_VERSION,
                    "node %s has version %d, not %d".formatted(path, now.version(), expectedVersion));
        }
        return node;
    }

    private @Nullable SimZnode find(String path) {
        SimZnode at = root;
        for (String step : steps(path)) {
            at = at.child(step);
            if (at == null) {
                return null;
            }
        }
        return at;
    }

    private static List<String> steps(String path) {
        List<String> steps = new ArrayList<>();
        if (path.equals("/")) {
            return steps;
        }
        if (!path.startsWith("/") || path.endsWith("/") || path.contains("//")) {
            throw refused(
                    MetaException.Kind.REFUSED, "'%s' is not an absolute path without a trailing /".formatted(path));
        }
        int from = 1;
        for (int slash = path.indexOf('/', from); slash > 0; slash = path.indexOf('/', from)) {
            steps.add(path.substring(from, slash));
            from = slash + 1;
        }
        steps.add(path.substring(from));
        return steps;
    }

    private static void collect(SimZnode at, long session, List<SimZnode> owned) {
        Node now = at.now();
        if (now != null && now.ephemeralOwner() == session) {
            owned.add(at);
        }
        for (SimZnode child : at.all()) {
            collect(child, session, owned);
        }
    }

    private static MetaException refused(MetaException.Kind kind, String message) {
        return new MetaException(kind, message, null);
    }
}
