package io.daybook.cli.bookie;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.IdentityClaim;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.membership.Identity;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.bookie.tools.ReadOnlyStore;
import io.daybook.bookie.tools.StoppedBookie;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.metadata.BookieIdentity;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.Cookie;
import io.daybook.ledger.metadata.CookieStore;
import io.daybook.ledger.metadata.Versioned;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code daybook bookie inspect identity}: whether a bookie would be let start, tried with the check of the start itself. */
@Command(
        name = "identity",
        description =
                "Compares what configuration, directories and metadata say of a bookie, running or not, and says what to do where they differ.",
        footer = {"", "Example: daybook bookie inspect identity --config bookie.yaml"})
final class InspectIdentity implements Callable<Integer> {
    private static final BookieId NEW = new BookieId("a.new.bookie"); // of which nobody knows

    @Mixin
    private final BookieOptions options = new BookieOptions();

    @Mixin
    private final OutputOptions output = new OutputOptions();

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it before it calls the command
    private CommandSpec spec;

    private final List<IdentityClaim> claims = new ArrayList<>();

    /** What the check of a start came to. */
    private record Verdict(boolean fine, String sentence) {}

    @Override
    public Integer call() throws IOException {
        BookieConfig config = options.read(Map.of());
        for (Path directory : config.layout().all()) {
            claims.add(claim(directory));
        }
        claims.add(IdentityClaim.ofConfiguration(config.id()));
        Verdict verdict;
        try (StoppedBookie bookie = StoppedBookie.evenRunning(config);
                Connection connection = Connection.open(
                        config.metadata().toString(),
                        ClientConfig.DEFAULT.withTls(config.security().tls()))) {
            verdict = compare(bookie, connection);
        } catch (CommandFailure unreachable) {
            if (unreachable.exitCode() != ExitCode.UNAVAILABLE) {
                throw unreachable;
            }
            boolean agree = claims.stream()
                            .limit(config.id() == null ? claims.size() - 1 : claims.size())
                            .map(IdentityClaim::bookie)
                            .distinct()
                            .count()
                    == 1;
            verdict = new Verdict(
                    agree,
                    "the metadata at %s cannot be reached; directories and configuration %s"
                            .formatted(config.metadata(), agree ? "agree" : "do not agree"));
        }
        IdentityReport.table(claims).print(System.out, output.json());
        Table result = new Table("fine", "reason");
        result.row(verdict.fine(), verdict.sentence());
        result.print(System.out, output.json());
        return verdict.fine() ? ExitCode.OK : ExitCode.PROBLEMS;
    }

    private static IdentityClaim claim(Path directory) throws IOException {
        if (StoppedBookie.unreadable(directory) == null && Files.isDirectory(directory)) {
            return IdentityClaim.ofDirectory(
                    directory, content(Layout.cookie(directory)), content(Layout.identity(directory)));
        }
        String why = Files.exists(directory) ? "cannot be read" : "no such directory";
        return new IdentityClaim(directory.toString(), why, "", null, null, "");
    }

    private static byte @Nullable [] content(Path file) throws IOException {
        return Files.exists(file) ? Files.readAllBytes(file) : null;
    }

    private Verdict compare(StoppedBookie bookie, Connection connection) {
        BookieConfig config = bookie.config();
        Identity.Places places = places(bookie, connection);
        BookieId id = config.id() != null
                ? config.id()
                : bookie.<@Nullable BookieId>await(() -> Identity.find(bookie.layout(), places));
        if (id == null) {
            claims.add(IdentityClaim.ofMetadata(null, null, places.cluster().instanceId()));
        } else {
            Versioned<Cookie> cookie = bookie.<@Nullable Versioned<Cookie>>await(
                    () -> new CookieStore(places.store(), places.cluster()).read(id, bookie.loop()));
            claims.add(IdentityClaim.ofMetadata(
                    cookie == null ? null : cookie.value(),
                    identity(id, places.store(), places.cluster(), bookie.loop()),
                    places.cluster().instanceId()));
        }
        return tryStart(id == null ? NEW : config.id(), bookie, places);
    }

    /** Where a start would look, of which nothing is changed. */
    static Identity.Places places(StoppedBookie bookie, Connection connection) {
        BookieConfig config = bookie.config();
        ReadOnlyStore store = new ReadOnlyStore(connection.store());
        ClusterLayout cluster = bookie.await(() -> ClusterLayout.open(store, config.metadata(), bookie.loop()));
        HostPort address = config.bind().port() == 0
                ? null
                : new HostPort(config.advertised(), config.bind().port());
        return new Identity.Places(cluster, store, bookie.disk(), new SecureEntropy(), bookie.loop(), address);
    }

    /** What the cluster knows of a bookie beside its cookie; null if it has none, or is one of BookKeeper. */
    static @Nullable BookieIdentity identity(BookieId bookie, MetaStore store, ClusterLayout cluster, Loop loop) {
        Node node = store.getLinearizable(BookieIdentity.path(cluster, bookie), loop)
                .join();
        return node == null ? null : BookieIdentity.decode(node.data());
    }

    private Verdict tryStart(@Nullable BookieId configured, StoppedBookie bookie, Identity.Places places) {
        try {
            Identity identity = bookie.await(() -> Identity.establish(configured, bookie.layout(), false, places));
            return new Verdict(true, identity.loss() ? "a start goes on without what was lost" : "all agree");
        } catch (CompletionException failure) {
            Throwable cause = Futures.cause(failure);
            if (cause instanceof ReadOnlyStore.WouldChange) {
                boolean used = Files.exists(Layout.heartbeat(bookie.layout().data()));
                return new Verdict(
                        true,
                        used
                                ? "a start writes the identity of these directories to the metadata"
                                : "a start makes a new bookie of these directories");
            }
            if (cause instanceof BookieException.Refused refusal) {
                return new Verdict(false, IdentityReport.sentence(refusal, spec));
            }
            throw failure;
        }
    }
}
