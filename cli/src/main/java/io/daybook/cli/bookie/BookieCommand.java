package io.daybook.cli.bookie;

import io.daybook.admin.bookie.BookieAdmin;
import io.daybook.base.exec.Futures;
import io.daybook.base.seam.HostPort;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.bookie.server.BookieProcess;
import io.daybook.bookie.tools.BookKeeperDirectories;
import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.EnsembleWait;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.CommandGroup;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.ShutdownSignal;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.Membership;
import io.daybook.ledger.metadata.RegisteredBookie;
import io.daybook.ledger.metadata.identity.BookieAddresses;
import io.daybook.proxy.server.NamespaceSurvey;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code daybook bookie …}: runs and administers bookies. */
@Command(
        name = "bookie",
        description = "Runs and administers bookies, the servers that store entries.",
        subcommands = {
            BookieCommand.Start.class,
            BookieCommand.ListAll.class,
            OkToStopCommand.class,
            InspectCommand.class,
            ScrubCommand.class,
            SalvageCommand.class,
            BookieControlCommand.ReadOnly.class,
            BookieControlCommand.GarbageCollect.class,
            BookieControlCommand.Maintenance.class,
            DecommissionCommand.class,
            DrainCommand.class,
            RecoverCommand.class,
            ReplaceCommand.class,
            RejoinCommand.class
        })
public final class BookieCommand extends CommandGroup {

    @Command(
            name = "start",
            description =
                    "Runs a bookie until it is interrupted. It prints a 'ready' line as soon as it accepts requests.",
            footer = {"", "Example: daybook bookie start --port 3181 --journal j --data d --set memory=1GiB"})
    static final class Start implements Callable<Integer> {
        /** A bookie has no setting for the stream root, so its console lists the proxies of the default one. */
        private static final NamespaceSurvey NAMESPACES = new NamespaceSurvey(NamespaceOptions.DEFAULT_ROOT);

        @Mixin
        private final BookieOptions options = new BookieOptions();

        @Mixin
        private final OutputOptions output = new OutputOptions();

        @Spec
        @SuppressWarnings("NullAway.Init") // picocli injects this field
        private CommandSpec spec;

        @Override
        public Integer call() {
            BookieConfig settings = options.readForStart();
            BookKeeperDirectories.first(settings.layout().all()).ifPresent(Start::rejectBookKeeperDirectory);
            EnsembleWait.await(settings);
            try (ShutdownSignal shutdown = new ShutdownSignal();
                    BookieAdmin admin = settings.admin().on() ? BookieAdmin.listen(settings) : null) {
                BookieConfig config = admin == null ? settings : admin.published();
                BookieHost host = new BookieHost(config.layout());
                BookieProcess bookie = start(config, host);
                if (admin != null) {
                    admin.serve(bookie, NAMESPACES);
                }
                printReady(bookie, admin == null ? null : admin.address().toString());
                shutdown.await(host.survivingDirectories());
                // Without a signal, the wait ends only if a storage directory has failed. Restart on the remaining
                // ones.
                while (!shutdown.received()) {
                    config = config.goingOn(
                            bookie.address(), host.survivingDirectories().join());
                    bookie.crash().join();
                    host = new BookieHost(config.layout());
                    bookie = start(config, host);
                    if (admin != null) {
                        admin.serve(bookie, NAMESPACES);
                    }
                    shutdown.await(host.survivingDirectories());
                }
                bookie.stop().join();
            }
            return ExitCode.OK;
        }

        record Ready(
                boolean ready,
                String bookie,
                String address,
                @Nullable String admin,
                long pid) {}

        private void printReady(BookieProcess bookie, @Nullable String adminAddress) {
            String id = bookie.id().value();
            String address = bookie.address().toString();
            output.print(
                    new Ready(
                            true,
                            id,
                            address,
                            adminAddress,
                            ProcessHandle.current().pid()),
                    "ready bookie=" + id + " address=" + address
                            + (adminAddress == null ? "" : " admin=" + adminAddress));
        }

        private BookieProcess start(BookieConfig config, BookieHost host) {
            try {
                return BookieProcess.start(config, host, "db").join();
            } catch (CompletionException failure) {
                if (Futures.cause(failure) instanceof BookieException.Refused refusal
                        && !refusal.claims().isEmpty()) {
                    throw IdentityReport.failure(refusal, spec);
                }
                throw failure;
            }
        }

        private static void rejectBookKeeperDirectory(Path stock) {
            throw new CommandFailure(
                    ExitCode.FAILED,
                    "%s holds the data of a BookKeeper bookie, which Daybook cannot read; use another directory, or re-replicate that data first, bookie by bookie, as docs/migrate/bookkeeper.md describes"
                            .formatted(stock));
        }
    }

    @Command(
            name = "list",
            description = "Lists the bookies of the cluster, including those that are down.",
            footer = {"", "Example: daybook bookie list -o json"})
    static final class ListAll extends ConnectedCommand {
        record BookieRow(String bookie, String state, String address, String labels, String admin) {}

        @Override
        protected int run(Connection connection) {
            BookieRegistry registry = connection.registry();
            Membership members = registry.follow(connection.loop()).join();
            List<BookieId> known = registry.all(connection.loop()).join();
            registry.close();
            Map<BookieId, RegisteredBookie> registered = new TreeMap<>();
            registered.putAll(members.writable());
            registered.putAll(members.readOnly());
            SortedMap<BookieId, HostPort> lastAddresses = registered.keySet().containsAll(known)
                    ? Collections.emptySortedMap()
                    : new BookieAddresses(connection.store(), connection.layout())
                            .all(connection.loop())
                            .join();
            Table<BookieRow> table = new Table<>(BookieRow.class);
            for (BookieId id : known) {
                if (!registered.containsKey(id)) {
                    table.add(new BookieRow(id.value(), "DOWN", Objects.toString(lastAddresses.get(id), ""), "", ""));
                }
            }
            registered.forEach((id, bookie) -> table.add(new BookieRow(
                    id.value(),
                    members.readOnly().containsKey(id) ? "READ_ONLY" : "WRITABLE",
                    Objects.toString(bookie.address(), ""),
                    bookie.labels().toString(),
                    Objects.toString(bookie.admin(), ""))));
            output.print(table);
            return ExitCode.OK;
        }
    }
}
