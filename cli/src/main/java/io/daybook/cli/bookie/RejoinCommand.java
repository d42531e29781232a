package io.daybook.cli.bookie;

import io.daybook.base.exec.Futures;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.membership.Identity;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.bookie.tools.ReadOnlyStore;
import io.daybook.bookie.tools.StoppedBookie;
import io.daybook.cli.cluster.OtherCopiesCheck;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.DryRunOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.BookieIdentity;
import io.daybook.ledger.metadata.BookieOrderStore;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code daybook bookie rejoin}: lets a bookie that lost disks come back under its name, if nothing is lost with them. */
@Command(
        name = "rejoin",
        description = {
            "Lets a stopped bookie that has lost some or all of its disks start again under its name, with empty directories in their place.",
            "It first reads every entry that this bookie had from the other bookies, and verifies its checksum. If one has no intact copy, it prints where, changes nothing and exits 6. After the start the cluster copies the entries back."
        },
        footer = {"", "Example: daybook bookie rejoin b1 --config bookie.yaml"})
final class RejoinCommand implements Callable<Integer> {
    @Parameters(
            index = "0",
            paramLabel = "BOOKIE",
            description = "id or address of the bookie, as 'daybook bookie list' prints them")
    private String name = "";

    @Option(names = "--off", description = "let it start only with its data again")
    private boolean off;

    @Mixin
    private final DryRunOptions dryRun = new DryRunOptions();

    @Mixin
    private final BookieOptions options = new BookieOptions();

    @Mixin
    private final OutputOptions output = new OutputOptions();

    @Override
    public Integer call() throws IOException {
        SingleBookieCommand.check(name);
        BookieConfig config = options.read(Map.of());
        try (Connection connection = Connection.open(
                config.metadata().toString(),
                ClientConfig.DEFAULT.withTls(config.security().tls()))) {
            BookieId bookie = SingleBookieCommand.find(name, connection);
            if (off) {
                order(bookie, "", connection);
                System.err.printf("bookie %s starts only with its data%n", bookie);
                return ExitCode.OK;
            }
            try (StoppedBookie stopped = StoppedBookie.openRest(config);
                    RepairAccess access = connection.repairs()) {
                if (access.registry().members().find(bookie) != null) {
                    throw new CommandFailure(ExitCode.CONFLICT, "bookie %s is up; stop it first".formatted(bookie));
                }
                Identity.Places places = InspectIdentity.places(stopped, connection);
                BookieIdentity known =
                        InspectIdentity.identity(bookie, connection.store(), places.cluster(), connection.loop());
                if (known == null) {
                    throw new CommandFailure(
                            ExitCode.NOT_FOUND,
                            "the cluster knows no bookie %s of Daybook; see 'daybook bookie list'".formatted(bookie));
                }
                if (!lacksData(bookie, stopped, places)) {
                    System.err.printf("bookie %s has all its directories; start it%n", bookie);
                    return ExitCode.OK;
                }
                OtherCopiesCheck.prove(access, bookie, output, "start it with --set bookie.accept-data-loss=true");
                if (dryRun.proceed("let bookie %s start without the data that it lost".formatted(bookie))) {
                    order(bookie, known.revision(), connection);
                    System.err.printf(
                            "bookie %s may start without the data that it lost%s%n",
                            bookie,
                            isFound(bookie, stopped, places) ? "" : "; start it with --set bookie.id=" + bookie);
                }
            }
            return ExitCode.OK;
        }
    }

    private static void order(BookieId bookie, String revision, Connection connection) {
        new BookieOrderStore(connection.store(), connection.layout())
                .change(bookie, before -> before.withRejoin(revision), connection.loop())
                .join();
    }

    /** Whether a start is refused because of lost data; fails the command if it is for another reason. */
    private static boolean lacksData(BookieId bookie, StoppedBookie stopped, Identity.Places places) {
        if (refusal(bookie, false, stopped, places) == null) {
            return false;
        }
        BookieException.Refused other = refusal(bookie, true, stopped, places);
        if (other != null) {
            throw new CommandFailure(ExitCode.REFUSED, String.valueOf(other.getMessage()), other);
        }
        return true;
    }

    /** Why the bookie would not start; null if it would. */
    private static BookieException.@Nullable Refused refusal(
            BookieId bookie, boolean lossAccepted, StoppedBookie stopped, Identity.Places places) {
        try {
            stopped.await(() -> Identity.establish(bookie, stopped.layout(), lossAccepted, places));
            return null;
        } catch (CompletionException failure) {
            Throwable cause = Futures.cause(failure);
            if (cause instanceof ReadOnlyStore.WouldChange) {
                return null; // it was never used
            }
            if (cause instanceof BookieException.Refused refused) {
                return refused;
            }
            throw failure;
        }
    }

    /** Whether a start with this configuration is one of {@code bookie}: nothing may name it any more. */
    private static boolean isFound(BookieId bookie, StoppedBookie stopped, Identity.Places places) {
        BookieConfig config = stopped.config();
        return bookie.equals(
                config.id() != null
                        ? config.id()
                        : stopped.<@Nullable BookieId>await(() -> Identity.find(stopped.layout(), places)));
    }
}
