package io.daybook.cli.bookie;

import io.daybook.base.config.Durations;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.time.CheckedClock;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.ClusterClock;
import io.daybook.ledger.metadata.Membership;
import io.daybook.ledger.metadata.RegisteredBookie;
import io.daybook.ledger.metadata.identity.OperatorCommandStore;
import io.daybook.ledger.metadata.identity.OperatorCommands;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Base class of the commands that control one bookie through the metadata store. The bookie need not be up, and the
 * change persists across its restarts.
 */
abstract class BookieControlCommand extends SingleBookieCommand {
    private static final Duration APPLY_TIMEOUT = Duration.ofSeconds(10);

    @Override
    protected int run(Connection connection) {
        BookieId bookie = bookie(connection);
        try (BookieRegistry registry = connection.registry()) {
            Membership members = registry.follow(connection.loop()).join();
            RegisteredBookie registered = members.find(bookie);
            boolean up = registered != null;
            String bookKeeperAdvice = bookKeeperAdvice();
            if (registered != null && !registered.takesOrders() && bookKeeperAdvice != null) {
                throw new CommandFailure(
                        ExitCode.REFUSED,
                        "bookie %s runs BookKeeper, which does not support this command; %s"
                                .formatted(bookie, bookKeeperAdvice));
            }
            if (!up && !registry.all(connection.loop()).join().contains(bookie)) {
                throw new CommandFailure(
                        ExitCode.NOT_FOUND,
                        "the cluster has no bookie %s; see 'daybook bookie list'".formatted(bookie));
            }
            prepare(connection);
            OperatorCommandStore commandStore = new OperatorCommandStore(connection.store(), connection.layout());
            OperatorCommands commands =
                    commandStore.update(bookie, this::change, connection.loop()).join();
            String when = bookKeeperAdvice == null
                    ? ""
                    : !up
                            ? " once it is up"
                            : awaitApplied(registry, bookie, commands, connection.loop()) ? "" : " soon";
            System.err.printf("bookie %s %s%s%n", bookie, describeResult(), when);
        }
        return ExitCode.OK;
    }

    /** Waits briefly until the bookie registry shows a requested read-only state. Returns false after a timeout. */
    private static boolean awaitApplied(
            BookieRegistry registry, BookieId bookie, OperatorCommands commands, Loop loop) {
        Promise<Boolean> applied = loop.promise();
        Runnable checkRegistry = () -> {
            if (!commands.readOnly() || registry.members().readOnly().containsKey(bookie)) {
                applied.complete(true);
            }
        };
        MetaStore.Watch watch = registry.watch(checkRegistry, loop);
        loop.execute(checkRegistry);
        loop.schedule(APPLY_TIMEOUT.toNanos(), () -> applied.complete(false));
        boolean inTime = applied.join();
        watch.close();
        return inTime;
    }

    /** Reads what {@link #change} needs from the cluster. */
    void prepare(Connection connection) {}

    abstract OperatorCommands change(OperatorCommands before);

    /**
     * Returns advice on how to get the same effect on a BookKeeper bookie, which ignores these commands. Returns null
     * if the command is carried out by the other bookies, and therefore also works for a BookKeeper bookie.
     */
    abstract @Nullable String bookKeeperAdvice();

    /** Describes the bookie's new state. The text follows "bookie ID" in a message, as in "accepts new entries". */
    abstract String describeResult();

    @Command(
            name = "readonly",
            description =
                    "Makes a bookie read-only, also across restarts. It accepts no new entries, but still serves reads and takes part in ledger recovery.",
            footer = {"", "Example: daybook bookie readonly b1 --off"})
    static final class ReadOnly extends BookieControlCommand {
        @Option(names = "--off", description = "make the bookie writable again")
        private boolean off;

        @Override
        OperatorCommands change(OperatorCommands before) {
            return before.withReadOnly(!off);
        }

        @Override
        String bookKeeperAdvice() {
            return "set forceReadOnlyBookie=%s in its configuration, and restart it".formatted(!off);
        }

        @Override
        String describeResult() {
            return off ? "accepts new entries" : "accepts no new entries";
        }
    }

    @Command(
            name = "gc",
            description =
                    "Triggers, suspends or resumes garbage collection on a bookie. Garbage collection frees the disk space of deleted ledgers.",
            footer = {"", "Example: daybook bookie gc b1"})
    static final class GarbageCollect extends BookieControlCommand {
        @ArgGroup
        private Choice choice = new Choice();

        static final class Choice {
            @Option(
                    names = "--suspend",
                    description = "suspend garbage collection until --resume, also across restarts")
            private boolean suspend;

            @Option(names = "--resume", description = "resume garbage collection")
            private boolean resume;
        }

        @Override
        OperatorCommands change(OperatorCommands before) {
            return choice.suspend || choice.resume
                    ? before.withGarbageCollection(choice.resume)
                    : before.withCollection();
        }

        @Override
        String bookKeeperAdvice() {
            return "its garbage collection follows its own configuration";
        }

        @Override
        String describeResult() {
            return choice.suspend
                    ? "suspends garbage collection"
                    : choice.resume ? "resumes garbage collection" : "starts a garbage collection";
        }
    }

    @Command(
            name = "maintenance",
            description = {
                "Starts a maintenance window, in which a bookie can be down without its ledgers being re-replicated. Use it for planned work, such as an operating system upgrade.",
                "If the bookie is still down when the window ends, it is treated as lost."
            },
            footer = {"", "Example: daybook bookie maintenance b1 --for 2h"})
    static final class Maintenance extends BookieControlCommand {
        private static final Duration WINDOW_MAX = Duration.ofDays(30);

        @ArgGroup
        private Choice choice = new Choice();

        private long untilMillis;

        static final class Choice {
            @Option(
                    names = "--for",
                    paramLabel = "TIME",
                    description = "length of the window, such as 2h (default: 1h)")
            private Duration time = Duration.ofHours(1);

            @Option(names = "--end", description = "end the window now")
            private boolean end;
        }

        @Override
        protected void check() {
            super.check();
            if (choice.time.compareTo(Duration.ofSeconds(1)) < 0 || choice.time.compareTo(WINDOW_MAX) > 0) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "--for is %s but must be between 1s and 30d".formatted(Durations.format(choice.time)));
            }
        }

        @Override
        @Nullable
        String bookKeeperAdvice() {
            return null;
        }

        /** Uses the cluster's clock, because a local clock that is ahead would suspend repairs for too long. */
        @Override
        void prepare(Connection connection) {
            if (!choice.end) {
                CheckedClock clock = ClusterClock.checkOnce(connection.store(), connection.layout(), connection.loop())
                        .join();
                untilMillis = clock.millis() + choice.time.toMillis();
            }
        }

        @Override
        OperatorCommands change(OperatorCommands before) {
            return before.withMaintenance(untilMillis);
        }

        @Override
        String describeResult() {
            return choice.end
                    ? "is no longer under maintenance"
                    : "may be down for %s without its ledgers being re-replicated"
                            .formatted(Durations.format(choice.time));
        }
    }
}
