package io.daybook.bookie.embedded;

import io.daybook.base.Internal;
import io.daybook.base.config.DataSize;
import io.daybook.base.error.Check;
import io.daybook.base.error.DaybookException;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.net.PortReservations;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.JvmHost;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.base.time.SystemClock;
import io.daybook.base.tls.TlsConfig;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.bookie.server.BookieProcess;
import io.daybook.bookie.server.BookieSeams;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.MetadataSecurity;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.zookeeper.ZooKeeperMetaStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A cluster that runs inside this JVM: a ZooKeeper server, and bookies on loopback ports. The bookies are numbered from
 * 0, and each can be stopped, crashed and restarted. Data is kept after {@link #close} unless the cluster uses a
 * temporary directory.
 *
 * <p>Thread safety: not thread-safe. Methods block until their operation has completed.
 */
public final class EmbeddedBookies implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(EmbeddedBookies.class);
    private static final Duration STEP_TIMEOUT = Duration.ofSeconds(60);
    private static final DataSize MEMORY = DataSize.mebibytes(96);

    private final Options options;
    private final Path folder;
    private final EmbeddedZooKeeper zooKeeper;
    private final MetadataUri uri;
    // The number of files that each bookie may have open.
    private final long filesPerServer;
    private final List<Member> members = new ArrayList<>();
    private final PortReservations reservedPorts = new PortReservations();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    private EmbeddedBookies(
            Options options, Path folder, EmbeddedZooKeeper zooKeeper, MetadataSecurity security, long filesPerServer) {
        this.uri = zooKeeper.uri().withSecurity(security);
        this.options = options;
        this.folder = folder;
        this.zooKeeper = zooKeeper;
        this.filesPerServer = filesPerServer;
        zooKeeper.ended().whenComplete((done, failure) -> {
            if (failure == null) {
                ended.complete(null);
            } else {
                ended.completeExceptionally(Futures.cause(failure));
            }
        });
    }

    /**
     * The options of an embedded cluster. Start from {@link #of}.
     *
     * @param bookies the number of bookies, from 0 to 100
     * @param folder the directory for all data; null for a temporary directory that is deleted on close
     * @param zooKeeperPort the port of ZooKeeper; 0 reuses the port of the last run in this directory if it is free,
     *     and otherwise selects a free port
     * @param bookiePort the port of bookie 0, which is incremented for each further bookie; 0 reuses each bookie's
     *     port of the last run in this directory if it is free, and otherwise selects a free port
     * @param tune applied to each bookie's configuration after all defaults
     * @param standing for each bookie number, a function that replaces the bookie's disk, network or metadata store,
     *     for example to inject faults
     */
    public record Options(
            int bookies,
            @Nullable Path folder,
            int zooKeeperPort,
            int bookiePort,
            UnaryOperator<BookieConfig> tune,
            IntFunction<UnaryOperator<BookieSeams>> standing) {
        public Options {
            Check.argument(
                    bookies >= 0 && bookies <= 100,
                    "the number of bookies must be between 0 and 100, but is %s",
                    bookies);
        }

        /**
         * Creates options for bookies that use the real disk, network and metadata store.
         *
         * @deprecated use {@link #of} and the methods that return changed options
         */
        @Deprecated
        public Options(
                int bookies,
                @Nullable Path folder,
                int zooKeeperPort,
                int bookiePort,
                UnaryOperator<BookieConfig> tune) {
            this(bookies, folder, zooKeeperPort, bookiePort, tune, k -> UnaryOperator.identity());
        }

        /** Returns options for {@code n} bookies on free ports, in a temporary directory. */
        public static Options of(int n) {
            return new Options(n, null, 0, 0, UnaryOperator.identity(), k -> UnaryOperator.identity());
        }

        /** Returns options that store the data in the given directory, and keep it after the cluster is closed. */
        public Options in(Path directory) {
            return new Options(bookies, directory, zooKeeperPort, bookiePort, tune, standing);
        }

        /** Returns options with the given ports for ZooKeeper and for bookie 0. A port of 0 selects a free port. */
        public Options ports(int zooKeeper, int firstBookie) {
            return new Options(bookies, folder, zooKeeper, firstBookie, tune, standing);
        }

        /** Returns options that also apply {@code change} to each bookie's configuration, after all earlier changes. */
        public Options tuned(UnaryOperator<BookieConfig> change) {
            return new Options(
                    bookies, folder, zooKeeperPort, bookiePort, config -> change.apply(tune.apply(config)), standing);
        }

        /**
         * Returns options that replace the disk, network or metadata store of bookie {@code k} by applying
         * {@code replacements.apply(k)} to the real ones.
         */
        public Options standing(IntFunction<UnaryOperator<BookieSeams>> replacements) {
            return new Options(bookies, folder, zooKeeperPort, bookiePort, tune, replacements);
        }
    }

    /** One bookie of the cluster. Its process is null while it is down. */
    private static final class Member {
        private final int number;
        private HostPort address;
        private BookieId id;

        @Nullable
        private BookieProcess process;

        Member(int number, BookieProcess process) {
            this.number = number;
            this.process = process;
            this.address = process.address();
            this.id = process.id();
        }
    }

    /**
     * Starts {@code n} bookies in a temporary directory.
     *
     * @throws BookieException.Refused if a server cannot start
     */
    public static EmbeddedBookies start(int n) {
        return start(Options.of(n));
    }

    /**
     * Starts a cluster, and initializes its metadata if the directory is new.
     *
     * @throws BookieException.Refused if a server cannot start; nothing is left running then
     */
    public static EmbeddedBookies start(Options options) {
        return start(options, null);
    }

    /**
     * Starts a cluster like {@link #start(Options)}.
     *
     * @param zooKeeperTls the files with which ZooKeeper requires mutual TLS, or null for plaintext; unless they are
     *     tuned otherwise, the bookies connect with the same files
     * @hidden
     */
    @Internal
    public static EmbeddedBookies start(Options options, @Nullable TlsConfig zooKeeperTls) {
        Path folder = options.folder() == null ? createTemporaryDirectory() : options.folder();
        for (int k = 0; k < options.bookies() && options.bookiePort() != 0; k++) {
            EmbeddedZooKeeper.checkFree("bookie " + k, options.bookiePort() + k);
        }
        // ZooKeeper gets the same share of file descriptors as each bookie.
        long filesPerServer = JvmHost.filesLeft() / (options.bookies() + 1);
        Path metadata = folder.resolve("zookeeper");
        int port = zooKeeperPort(options, folder);
        EmbeddedZooKeeper zooKeeper = zooKeeperTls == null
                ? EmbeddedZooKeeper.start(metadata, port, filesPerServer)
                : EmbeddedZooKeeper.startEncrypted(metadata, port, zooKeeperTls, filesPerServer);
        MetadataSecurity security = zooKeeperTls == null ? MetadataSecurity.NONE : MetadataSecurity.of(zooKeeperTls);
        EmbeddedBookies cluster = new EmbeddedBookies(options, folder, zooKeeper, security, filesPerServer);
        try {
            lastZooKeeperAddress(folder).save(zooKeeper.address());
            cluster.initialise();
            int[] ports = cluster.choosePorts(0, options.bookies());
            List<CompletableFuture<BookieProcess>> starting = new ArrayList<>();
            for (int k = 0; k < ports.length; k++) {
                starting.add(cluster.startBookie(k, ports[k]));
            }
            cluster.awaitStarted(starting);
            return cluster;
        } catch (RuntimeException failure) {
            cluster.close();
            throw failure;
        }
    }

    private void awaitStarted(List<CompletableFuture<BookieProcess>> starting) {
        RuntimeException firstFailure = null;
        for (int k = 0; k < starting.size(); k++) {
            try {
                BookieProcess process = await(starting.get(k), "starting bookie " + k);
                members.add(new Member(k, process));
                lastAddress(k).save(process.address());
            } catch (RuntimeException failure) {
                firstFailure = firstFailure == null ? failure : firstFailure;
            }
        }
        if (firstFailure != null) {
            throw firstFailure;
        }
    }

    /** Returns the metadata URI with which clients connect to this cluster. */
    public MetadataUri uri() {
        return uri;
    }

    /**
     * Returns a future that completes when the cluster has stopped. It completes normally after {@link #close}, and
     * fails with {@link BookieException.Stopped} if ZooKeeper or the last running bookie fails.
     */
    public CompletableFuture<Void> ended() {
        return ended;
    }

    /** Returns the number of bookies, including those that are down. */
    public int size() {
        return members.size();
    }

    /** Returns the address of bookie {@code k}, whether or not it is running. */
    public HostPort address(int k) {
        return members.get(k).address;
    }

    /** Returns the addresses of all bookies, ordered by bookie number. */
    public List<HostPort> addresses() {
        return members.stream().map(member -> member.address).toList();
    }

    /** Returns the id of bookie {@code k}. */
    public BookieId id(int k) {
        return members.get(k).id;
    }

    /** Returns the number of the bookie with the given id, or -1 if there is none. */
    public int numberOf(BookieId id) {
        for (Member member : members) {
            if (member.id.equals(id)) {
                return member.number;
            }
        }
        return -1;
    }

    /**
     * Returns the running bookie {@code k}.
     *
     * @throws IllegalStateException if the bookie is down
     */
    public BookieProcess bookie(int k) {
        BookieProcess process = members.get(k).process;
        if (process == null) {
            throw new IllegalStateException("bookie %d is down; restart it first".formatted(k));
        }
        return process;
    }

    /**
     * Shuts bookie {@code k} down gracefully.
     *
     * @throws IllegalStateException if the bookie is already down
     */
    public void stop(int k) {
        BookieProcess process = bookie(k);
        members.get(k).process = null;
        await(process.stop(), "stopping bookie " + k);
    }

    /**
     * Stops bookie {@code k} as if its process had been killed: connections are reset, and nothing is flushed.
     *
     * @throws IllegalStateException if the bookie is already down
     */
    public void crash(int k) {
        BookieProcess process = bookie(k);
        members.get(k).process = null;
        await(process.crash(), "crashing bookie " + k);
    }

    /**
     * Restarts bookie {@code k} with the same port and directories.
     *
     * @throws IllegalArgumentException if the bookie is running
     * @throws BookieException.Refused if the bookie cannot start
     */
    public void restart(int k) {
        Member member = members.get(k);
        Check.argument(member.process == null, "bookie %s is running; stop or crash it first", k);
        member.process = await(startBookie(k, member.address.port()), "starting bookie " + k);
    }

    /** Expires all ZooKeeper sessions, as if they had timed out. Clients and bookies then open new sessions. */
    public void expireSessions() {
        zooKeeper.expireSessions();
    }

    /**
     * Starts an additional bookie. It uses the next port if the options have a fixed bookie port, and otherwise a free
     * one.
     *
     * @return the number of the new bookie
     * @throws BookieException.Refused if the bookie cannot start
     */
    public int add() {
        int k = members.size();
        BookieProcess process = await(startBookie(k, choosePorts(k, k + 1)[0]), "starting bookie " + k);
        members.add(new Member(k, process));
        lastAddress(k).save(process.address());
        return k;
    }

    /** Shuts all bookies and ZooKeeper down gracefully, and deletes the data if it is in a temporary directory. */
    @Override
    public void close() {
        List<CompletableFuture<Void>> stopping = new ArrayList<>();
        for (Member member : members) {
            if (member.process != null) {
                stopping.add(member.process.stop());
                member.process = null;
            }
        }
        try {
            stopping.forEach(stopped -> await(stopped, "stopping a bookie"));
        } finally {
            zooKeeper.close();
            reservedPorts.close();
            if (options.folder() == null) {
                delete(folder);
            }
        }
    }

    // ---- internals

    private CompletableFuture<BookieProcess> startBookie(int k, int port) {
        BookieConfig config = options.tune()
                .apply(BookieConfig.in(bookieDirectory(k), uri, port).withMemory(MEMORY));
        Entropy entropy = new SecureEntropy();
        JvmHost host = JvmHost.calling(entropy, filesPerServer, status -> onFatalError(k, status));
        return BookieProcess.start(config, host, "b" + k, options.standing().apply(k));
    }

    /** Stops bookie {@code k} after a fatal error. A standalone bookie would exit its process instead. */
    private void onFatalError(int k, int status) {
        LOG.error("bookie {} exited with status {}", k, status);
        Member member = members.get(k);
        BookieProcess process = member.process;
        member.process = null;
        if (process != null) {
            process.crash().exceptionally(failure -> {
                LOG.warn("bookie {} did not shut down cleanly", k, failure);
                return null;
            });
        }
        if (members.stream().allMatch(each -> each.process == null)) {
            ended.completeExceptionally(new BookieException.Stopped(
                    "the last bookie of the cluster in %s has exited with status %d; see the log"
                            .formatted(folder, status)));
        }
    }

    private Path bookieDirectory(int k) {
        return folder.resolve("bookie-" + k);
    }

    private LastAddress lastAddress(int k) {
        return new LastAddress(bookieDirectory(k).resolve("endpoint"));
    }

    private static LastAddress lastZooKeeperAddress(Path folder) {
        return new LastAddress(folder.resolve("zookeeper").resolve("endpoint"));
    }

    private static int zooKeeperPort(Options options, Path folder) {
        return options.zooKeeperPort() != 0
                ? options.zooKeeperPort()
                : lastZooKeeperAddress(folder).freePort();
    }

    /**
     * Chooses the ports of the bookies {@code from} to {@code to} - 1. A bookie whose last port is in use gets another
     * one. It keeps its id, and clients find the new address in its registration.
     */
    private int[] choosePorts(int from, int to) {
        if (options.bookiePort() != 0) {
            return IntStream.range(from, to).map(k -> options.bookiePort() + k).toArray();
        }
        // Reserve all last ports first, so that the system does not assign one of them to another bookie.
        int[] lastPorts = IntStream.range(from, to)
                .map(k -> reservedPorts.reserveIfFree(lastAddress(k).port()))
                .toArray();
        return IntStream.of(lastPorts)
                .map(last -> last != 0 ? last : reservedPorts.reserve())
                .toArray();
    }

    private void initialise() {
        try (ThreadLoop loop = ThreadLoop.start("init", SystemClock.INSTANCE);
                ZooKeeperMetaStore store = await(
                        ZooKeeperMetaStore.open(uri, Duration.ofSeconds(10), loop),
                        "connecting to the metadata store")) {
            await(ClusterLayout.openOrInit(store, uri, new SecureEntropy(), loop), "initialising the cluster");
        }
    }

    private static <T> T await(CompletableFuture<T> future, String step) {
        try {
            return future.get(STEP_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException failure) {
            Throwable cause = Futures.cause(failure);
            throw cause instanceof DaybookException daybook
                    ? daybook
                    : new BookieException.Refused("%s failed: %s".formatted(step, cause), cause);
        } catch (TimeoutException timeout) {
            throw new BookieException.Refused("%s took more than %s".formatted(step, STEP_TIMEOUT), timeout);
        } catch (InterruptedException interrupted) {
            throw new BookieException.Refused(step + " was interrupted", interrupted);
        }
    }

    private static Path createTemporaryDirectory() {
        try {
            return Files.createTempDirectory("daybook-");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void delete(Path tree) {
        try (Stream<Path> paths = Files.walk(tree)) {
            for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(path);
            }
        } catch (IOException e) {
            LOG.warn("cannot delete the temporary directory {}", tree, e);
        }
    }
}
