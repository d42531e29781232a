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
import io.daybook.ledger.metadata.BookieOrderStore;
import io.daybook.ledger.metadata.BookieOrders;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.ClusterClock;
import io.daybook.ledger.metadata.Membership;
import io.daybook.ledger.metadata.RegisteredBookie;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Commands that tell one bookie what to do, through metadata: it need not be up, and remembers. */
abstract class BookieControlCommand extends SingleBookieCommand {
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    @Override
    protected int run(Connection connection) {
        BookieId bookie = bookie(connection);
        try (BookieRegistry registry = connection.registry()) {
            Membership members = registry.follow(connection.loop()).join();
            RegisteredBookie registered = members.find(bookie);
            boolean up = registered != null;
            String ofStock = ofStock();
            if (registered != null && !registered.takesOrders() && ofStock != null) {
                throw new CommandFailure(
                        ExitCode.REFUSED,
                        "bookie %s is a bookie of BookKeeper, which this command cannot reach; %s"
                                .formatted(bookie, ofStock));
            }
            if (!up && !registry.all(connection.loop()).join().contains(bookie)) {
                throw new CommandFailure(
                        ExitCode.NOT_FOUND,
                        "the cluster knows no bookie %s; see 'daybook bookie list'".formatted(bookie));
            }
            prepare(connection);
            BookieOrderStore orders = new BookieOrderStore(connection.store(), connection.layout());
            BookieOrders now =
                    orders.change(bookie, this::change, connection.loop()).join();
            String when = ofStock == null
                    ? ""
                    : !up ? " once it is up" : obeyed(registry, bookie, now, connection.loop()) ? "" : " soon";
            System.err.printf("bookie %s %s%s%n", bookie, done(), when);
        }
        return ExitCode.OK;
    }

    /** Waits a little until the register shows what was ordered. */
    private static boolean obeyed(BookieRegistry registry, BookieId bookie, BookieOrders now, Loop loop) {
        Promise<Boolean> shown = loop.promise();
        Runnable look = () -> {
            if (!now.readOnly() || registry.members().readOnly().containsKey(bookie)) {
                shown.complete(true);
            }
        };
        MetaStore.Watch watch = registry.watch(look, loop);
        loop.execute(look);
        loop.schedule(PATIENCE.toNanos(), () -> shown.complete(false));
        boolean obeyed = shown.join();
        watch.close();
        return obeyed;
    }

    /** Reads what {@link #change} needs from the cluster. */
    void prepare(Connection connection) {}

    abstract BookieOrders change(BookieOrders before);

    /** How an operator gets the same from a bookie of BookKeeper, which reads no orders; null if it is the other bookies who obey. */
    abstract @Nullable String ofStock();

    /** What the bookie does now. */
    abstract String done();

    @Command(
            name = "readonly",
            description =
                    "Lets a bookie take no new entries, also after restarts; it still serves reads and takes part in recoveries.",
            footer = {"", "Example: daybook bookie readonly b1 --off"})
    static final class ReadOnly extends BookieControlCommand {
        @Option(names = "--off", description = "let it take new entries again")
        private boolean off;

        @Override
        BookieOrders change(BookieOrders before) {
            return before.withReadOnly(!off);
        }

        @Override
        String ofStock() {
            return "set forceReadOnlyBookie=%s in its own configuration, and start it again".formatted(!off);
        }

        @Override
        String done() {
            return off ? "takes new entries" : "takes no new entries";
        }
    }

    @Command(
            name = "gc",
            description = "Lets a bookie free the space of deleted ledgers at once, or not at all for now.",
            footer = {"", "Example: daybook bookie gc b1"})
    static final class Collect extends BookieControlCommand {
        @ArgGroup
        private Choice choice = new Choice();

        static final class Choice {
            @Option(names = "--suspend", description = "free nothing until --resume, also after restarts")
            private boolean suspend;

            @Option(names = "--resume", description = "go on as usual")
            private boolean resume;
        }

        @Override
        BookieOrders change(BookieOrders before) {
            return choice.suspend || choice.resume
                    ? before.withGarbageCollection(choice.resume)
                    : before.withCollection();
        }

        @Override
        String ofStock() {
            return "it frees space as its own configuration says";
        }

        @Override
        String done() {
            return choice.suspend
                    ? "frees no space of deleted ledgers"
                    : choice.resume ? "frees the space of deleted ledgers" : "looks for deleted ledgers";
        }
    }

    @Command(
            name = "maintenance",
            description = {
                "Lets a bookie be away for a while without its copies being made anew, as when its machine gets a new system.",
                "Once the time is over, it counts as lost if it is still away."
            },
            footer = {"", "Example: daybook bookie maintenance b1 --for 2h"})
    static final class Maintenance extends BookieControlCommand {
        private static final Duration LONGEST = Duration.ofDays(30);

        @ArgGroup
        private Choice choice = new Choice();

        private long untilMillis;

        static final class Choice {
            @Option(names = "--for", paramLabel = "TIME", description = "how long at most, such as 2h (default 1h)")
            private Duration time = Duration.ofHours(1);

            @Option(names = "--end", description = "it is back, or counts as lost like any other")
            private boolean end;
        }

        @Override
        protected void check() {
            super.check();
            if (choice.time.compareTo(Duration.ofSeconds(1)) < 0 || choice.time.compareTo(LONGEST) > 0) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "--for is %s but must be between 1s and 30d".formatted(Durations.format(choice.time)));
            }
        }

        @Override
        @Nullable
        String ofStock() {
            return null;
        }

        /** A local clock that is ahead would suspend repairs for too long. */
        @Override
        void prepare(Connection connection) {
            if (!choice.end) {
                CheckedClock clock = ClusterClock.checkOnce(connection.store(), connection.layout(), connection.loop())
                        .join();
                untilMillis = clock.millis() + choice.time.toMillis();
            }
        }

        @Override
        BookieOrders change(BookieOrders before) {
            return before.withMaintenance(untilMillis);
        }

        @Override
        String done() {
            return choice.end
                    ? "is not under maintenance any more"
                    : "may be away for %s without its copies being made anew".formatted(Durations.format(choice.time));
        }
    }
}
