package io.daybook.cli.cluster;

import io.daybook.base.config.Durations;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.time.SystemClock;
import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.output.Progress;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ConfirmOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.Membership;
import io.daybook.ledger.metadata.RegisteredBookie;
import io.daybook.ledger.metadata.RestoreReports;
import io.daybook.ledger.metadata.identity.OperatorCommandStore;
import io.daybook.ledger.metadata.identity.OperatorCommands;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.namespace.metadata.ClusterBinding;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.namespace.retention.GarbageSweep;
import io.daybook.namespace.retention.GarbageSweep.Garbage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code daybook cluster free-space}: frees the space of deleted data without the usual delays. */
@Command(
        name = "free-space",
        description = {
            "Frees the disk space of deleted streams, truncated or evicted segments and deleted ledgers now, instead of after the usual delays. It needs no janitor, and works on full disks.",
            "Readers that are still in truncated records lose them. A segment that is only partly truncated, and the last segment of a stream, stay on disk."
        },
        footer = {"", "Example: daybook cluster free-space --yes"})
final class FreeSpaceCommand extends ConnectedCommand {
    private static final Duration WRITABLE_TIMEOUT = Duration.ofSeconds(30);

    /** The feature of a bookie that rejects appends to deleted ledgers, even after it has dropped their fences. */
    private static final String TOMBSTONES = "tombstone";

    @Option(
            names = "--stream-root",
            paramLabel = "PATH",
            defaultValue = NamespaceOptions.DEFAULT_ROOT,
            description =
                    "ZooKeeper path of the stream metadata; all namespaces below it are included (default: ${DEFAULT-VALUE})")
    private String streamRoot = NamespaceOptions.DEFAULT_ROOT;

    @Mixin
    private final ConfirmOptions confirm = new ConfirmOptions();

    /**
     * The result. In a dry run, the numbers describe what would be deleted.
     *
     * @param bytes the size of one copy of the closed ledgers among {@code ledgers}
     * @param postponed the ledgers that are left to the janitor
     * @param readOnly the bookies that are still read-only, unless an operator has made them so
     */
    record Result(boolean deleted, long ledgers, long bytes, long postponed, List<String> readOnly) {}

    @Override
    protected void check() {
        CommandFailure.checkUsage(() -> NamespaceLayout.of(streamRoot, NamespaceOptions.DEFAULT_NAME));
    }

    @Override
    protected int run(Connection connection) {
        boolean delete = confirm.proceed("delete the ledgers of deleted streams and truncated or evicted segments");
        ClusterLayout cluster = connection.layout();
        Loop loop = connection.loop();
        if (new RestoreReports(connection.store(), cluster).list(loop).join() != null) {
            throw new CommandFailure(
                    ExitCode.REFUSED,
                    "garbage collection is stopped, because the metadata was restored; see 'daybook cluster restore-report'");
        }
        try (BookieRegistry registry = connection.registry()) {
            Membership members = registry.follow(loop).join();
            List<Garbage> garbage = sweep(connection, cluster, members, delete);
            List<Garbage> safe = garbage.stream().filter(Garbage::safe).toList();
            long bytes =
                    safe.stream().mapToLong(each -> Math.max(0, each.bytes())).sum();
            long open = safe.stream().filter(each -> each.bytes() < 0).count();
            int postponed = garbage.size() - safe.size();
            List<String> lines = new ArrayList<>();
            lines.add("%s %d ledgers, with %,d bytes per copy%s"
                    .formatted(
                            delete ? "deleted" : "would delete",
                            safe.size(),
                            bytes,
                            open == 0 ? "" : " and %d open ledgers of unknown size among them".formatted(open)));
            if (postponed > 0) {
                lines.add(
                        "%d ledgers whose writer was fenced are on bookies that are down or run BookKeeper; the janitor deletes them after client.stream.fenced-delete-delay"
                                .formatted(postponed));
            }
            List<String> readOnly = delete ? collect(connection, cluster, registry, lines) : List.of();
            output.print(new Result(delete, safe.size(), bytes, postponed, readOnly), String.join("\n", lines));
        }
        return ExitCode.OK;
    }

    private List<Garbage> sweep(Connection connection, ClusterLayout cluster, Membership members, boolean delete) {
        MetaStore store = connection.store();
        Loop loop = connection.loop();
        Predicate<BookieId> remembersDeletions = id -> {
            RegisteredBookie bookie = members.find(id);
            return bookie != null && bookie.can(TOMBSTONES);
        };
        List<Garbage> garbage = new ArrayList<>();
        try (Progress progress = new Progress("searching", "streams", 0, SystemClock.INSTANCE)) {
            for (NamespaceLayout layout :
                    ClusterBinding.namespaces(store, cluster, streamRoot, loop).join()) {
                StreamNodes streams = new StreamNodes(store, layout, NamespaceConfig.DEFAULT.recordSegmentsMax());
                garbage.addAll(new GarbageSweep(store, streams, connection.ledgers(), remembersDeletions, loop)
                        .run(delete, () -> progress.step(1))
                        .join());
            }
        }
        return garbage;
    }

    /** Requests a garbage collection from each bookie, and returns the bookies that stay read-only. */
    private static List<String> collect(
            Connection connection, ClusterLayout cluster, BookieRegistry registry, List<String> lines) {
        OperatorCommandStore commandStore = new OperatorCommandStore(connection.store(), cluster);
        Membership members = registry.members();
        SortedMap<BookieId, RegisteredBookie> up = new TreeMap<>(members.writable());
        up.putAll(members.readOnly());
        up.values().removeIf(bookie -> !bookie.takesOrders());
        SortedSet<BookieId> full = new TreeSet<>();
        int started = 0;
        for (BookieId id : up.keySet()) {
            OperatorCommands commands = commandStore
                    .update(id, OperatorCommands::withCollection, connection.loop())
                    .join();
            if (!commands.collectsGarbage()) {
                lines.add("bookie %s frees nothing until 'daybook bookie gc %s --resume'".formatted(id, id));
                continue;
            }
            started++;
            if (!commands.readOnly() && members.readOnly().containsKey(id)) {
                full.add(id);
            }
        }
        lines.add("started garbage collection on %d bookies".formatted(started));
        if (full.isEmpty()) {
            return List.of();
        }
        System.err.printf("waiting up to %s for %s to become writable%n", Durations.format(WRITABLE_TIMEOUT), full);
        List<String> readOnly = awaitWritable(registry, full, connection.loop());
        lines.add(
                readOnly.isEmpty()
                        ? "the bookies that were read-only are writable again"
                        : "still read-only: %s; see 'daybook cluster status', and delete more streams or add a directory"
                                .formatted(String.join(", ", readOnly)));
        return readOnly;
    }

    private static List<String> awaitWritable(BookieRegistry registry, Set<BookieId> bookies, Loop loop) {
        Supplier<List<String>> readOnly = () -> bookies.stream()
                .filter(id -> registry.members().find(id) == null
                        || registry.members().readOnly().containsKey(id))
                .map(BookieId::value)
                .toList();
        Promise<Boolean> done = loop.promise();
        Runnable check = () -> {
            if (readOnly.get().isEmpty()) {
                done.complete(true);
            }
        };
        MetaStore.Watch watch = registry.watch(check, loop);
        loop.execute(check);
        loop.await(done, WRITABLE_TIMEOUT);
        watch.close();
        return readOnly.get();
    }
}
