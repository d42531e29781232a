package io.daybook.testkit;

import io.daybook.base.config.DataSize;
import io.daybook.base.error.Check;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.namespace.Daybook;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The cluster of a {@link DaybookTest}: a ZooKeeper server and bookies that are numbered from 0. They listen on free
 * loopback ports and keep their files in a temporary directory.
 *
 * <p>This class is not thread-safe. Its methods block until the change has taken effect in the cluster.
 */
public final class TestCluster {
    /**
     * The size of a journal file. It is small because a bookie fills its first file at startup, and a large file would
     * dominate the startup time.
     */
    private static final DataSize JOURNAL_FILE_SIZE = DataSize.mebibytes(16);

    private final EmbeddedBookies servers;
    private final Registrations registrations;
    private final List<TestBookie> bookies = new ArrayList<>();

    private TestCluster(EmbeddedBookies servers, Registrations registrations, List<Faults> faults) {
        this.servers = servers;
        this.registrations = registrations;
        for (int k = 0; k < servers.size(); k++) {
            bookies.add(new TestBookie(servers, k, faults.get(k), registrations));
        }
    }

    /**
     * Starts a cluster for a test that does not use {@link DaybookTest}. The caller must {@link #close} it.
     *
     * @param n the number of bookies
     * @return the running cluster
     * @throws IllegalArgumentException if {@code n} is not between 1 and 100
     */
    public static TestCluster start(int n) {
        Check.argument(n >= 1 && n <= 100, "a test cluster has 1 to 100 bookies, not %s", n);
        List<Faults> faults = new ArrayList<>();
        for (int k = 0; k < n; k++) {
            faults.add(new Faults());
        }
        EmbeddedBookies servers = EmbeddedBookies.start(EmbeddedBookies.Options.of(n)
                .standing(k -> faults.get(k)::wrap)
                .tuned(config -> config.withJournal(config.journal().withFileSizeMax(JOURNAL_FILE_SIZE))));
        try {
            return new TestCluster(servers, Registrations.open(servers.uri()), faults);
        } catch (RuntimeException unreachable) {
            servers.close();
            throw unreachable;
        }
    }

    /**
     * Returns the URI of the cluster, for an application that calls {@link Daybook#connect(String)} itself. Without the
     * setting {@code client.namespace}, such a connection uses the namespace {@code default}. All tests share that
     * namespace, so each test should use its own stream names.
     */
    public String uri() {
        return servers.uri().toString();
    }

    /**
     * Opens another connection, which the caller must close.
     *
     * @param namespace the name of the namespace; it is created on first use
     * @return the connection
     */
    public Daybook connect(String namespace) {
        return Daybook.connect(uri(), Map.of("client.namespace", namespace));
    }

    /** Returns the number of bookies, including those that are not running. */
    public int size() {
        return bookies.size();
    }

    /**
     * Returns one of the bookies.
     *
     * @param k the number of the bookie, from 0
     * @return the bookie
     * @throws IllegalArgumentException if the cluster has no such bookie
     */
    public TestBookie bookie(int k) {
        Check.argument(
                k >= 0 && k < bookies.size(),
                "there is no bookie %s: this cluster has 0 to %s; @DaybookTest(bookies = …) makes it larger",
                k,
                bookies.size() - 1);
        return bookies.get(k);
    }

    /**
     * Expires all ZooKeeper sessions, as a long pause of every process would. Other processes can then acquire the
     * streams of a client until that client has a new session. Returns when the bookies have registered again.
     */
    public void loseSessions() {
        List<Registrations.Entry> before = bookies.stream()
                .filter(TestBookie::running)
                .map(bookie -> registrations.find(bookie.id()))
                .toList();
        servers.expireSessions();
        before.forEach(registrations::awaitNewSession);
    }

    /** Removes all faults, and starts the bookies that are not running. */
    public void heal() {
        bookies.forEach(TestBookie::heal);
    }

    boolean hasFaults() {
        return bookies.stream().anyMatch(TestBookie::hasFault);
    }

    /** Stops all servers and deletes their files. */
    public void close() {
        registrations.close();
        servers.close();
    }

    /** Describes the state and the faults of each bookie. */
    @Override
    public String toString() {
        return bookies.stream()
                .map(TestBookie::toString)
                .collect(Collectors.joining("; ", "the cluster at " + uri() + ": ", ""));
    }
}
