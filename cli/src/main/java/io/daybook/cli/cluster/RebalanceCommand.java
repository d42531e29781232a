package io.daybook.cli.cluster;

import io.daybook.admin.AdminClient;
import io.daybook.admin.cluster.SpareCapacity;
import io.daybook.base.config.DataSize;
import io.daybook.base.time.SystemClock;
import io.daybook.bookie.repair.Rebalance;
import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.output.Progress;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.DryRunOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.RegisteredBookie;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code daybook cluster rebalance}: moves copies of closed ledgers to emptier bookies. */
@Command(
        name = "rebalance",
        description = {
            "Moves copies of closed ledgers from fuller to emptier bookies, for example after bookies were added.",
            "Each bookie's share is proportional to its label 'weight', and copies stay spread over zones and racks. The old bookies free the space after bookie.gc.absence-confirmation. If the command is interrupted, run it again. Exits with 7 if some moves were not possible, and with 6 if repair is switched off or garbage collection is stopped after a restore."
        },
        footer = {"", "Example: daybook cluster rebalance --dry-run"})
final class RebalanceCommand extends ConnectedCommand {
    private static final DataSize RATE_MIN = DataSize.kibibytes(64);
    private static final long MEBIBYTE = 1 << 20;

    @Option(
            names = "--rate",
            paramLabel = "SIZE",
            defaultValue = "32MiB",
            description = "maximum number of bytes to copy per second (default: ${DEFAULT-VALUE})")
    private DataSize rate = DataSize.mebibytes(32);

    @Mixin
    private final DryRunOptions dryRun = new DryRunOptions();

    /** The bytes of closed ledgers on a bookie, before the command and according to its plan. */
    record BookieRow(String bookie, long bytesBefore, long bytesPlanned) {}

    /**
     * The result. In a dry run, {@code ledgers} and {@code bytes} describe what would be moved.
     *
     * @param balanced whether the bookies are balanced after the moves
     * @param open the ledgers that stay in place because they are open
     * @param unhealthy the ledgers that stay in place because they need repair or have a bookie that is down
     * @param failed the ledgers whose planned move was not possible
     * @param failures the reasons for the first few of these
     */
    record Result(
            boolean dryRun,
            int ledgers,
            long bytes,
            boolean balanced,
            int open,
            int unhealthy,
            int failed,
            List<String> failures,
            List<BookieRow> bookies) {}

    @Override
    protected void check() {
        if (rate.compareTo(RATE_MIN) < 0) {
            throw new CommandFailure(ExitCode.USAGE, "--rate is %s but must be at least %s".formatted(rate, RATE_MIN));
        }
    }

    @Override
    protected int run(Connection connection) {
        try (RepairAccess access = connection.repairs()) {
            Rebalance rebalance = new Rebalance(access);
            failIfRefused(rebalance.refusal().join());
            Rebalance.Plan plan = plan(rebalance, capacities(access));
            Rebalance.Summary summary = plan.summary();
            Rebalance.Result done = dryRun.dryRun() || summary.ledgers() == 0
                    ? new Rebalance.Result(summary.ledgers(), summary.bytes(), 0, List.of(), null)
                    : execute(rebalance, plan);
            Result result = new Result(
                    dryRun.dryRun(),
                    done.ledgers(),
                    done.bytes(),
                    summary.balanced() && done.failed() == 0 && done.refusal() == null,
                    summary.open(),
                    summary.unhealthy(),
                    done.failed(),
                    done.examples(),
                    summary.bookies().stream()
                            .map(each -> new BookieRow(each.bookie().value(), each.before(), each.after()))
                            .toList());
            output.print(result, text(result, summary.balanced()));
            failIfRefused(done.refusal());
            return done.failed() == 0 ? ExitCode.OK : ExitCode.PROBLEMS;
        }
    }

    private static void failIfRefused(@Nullable String refusal) {
        if (refusal != null) {
            throw new CommandFailure(ExitCode.REFUSED, refusal);
        }
    }

    private Map<BookieId, Long> capacities(RepairAccess access) {
        SortedMap<BookieId, RegisteredBookie> writable =
                access.registry().members().writable();
        Map<BookieId, Long> capacities;
        try (AdminClient admin = AdminClient.open(client.read().client().tls())) {
            capacities = SpareCapacity.read(
                            writable.values(), admin, access.clientLoop().loop())
                    .join();
        }
        SortedSet<BookieId> unknown = new TreeSet<>(writable.keySet());
        unknown.removeAll(capacities.keySet());
        if (!unknown.isEmpty()) {
            System.err.printf(
                    "warning: the free space of %s is unknown, because no admin port responds; copying to such a bookie stops only when it becomes read-only%n",
                    unknown);
        }
        return capacities;
    }

    private static Rebalance.Plan plan(Rebalance rebalance, Map<BookieId, Long> capacities) {
        try (Progress progress = new Progress("planning", "metadata reads", 0, SystemClock.INSTANCE)) {
            return rebalance.plan(capacities, progress::step).join();
        }
    }

    private Rebalance.Result execute(Rebalance rebalance, Rebalance.Plan plan) {
        try (Progress progress =
                new Progress("moving", "MiB", plan.summary().bytes() / MEBIBYTE, SystemClock.INSTANCE)) {
            return rebalance
                    .execute(plan, rate, bytes -> progress.reach(bytes / MEBIBYTE))
                    .join();
        }
    }

    private static String text(Result result, boolean planIsBalanced) {
        List<String> lines = new ArrayList<>(new Table<>(BookieRow.class, result.bookies()).textLines());
        lines.add("");
        lines.add("%s copies of %d ledgers, with %,d bytes"
                .formatted(result.dryRun() ? "would move" : "moved", result.ledgers(), result.bytes()));
        if (result.open() + result.unhealthy() > 0) {
            lines.add("left in place: %d open ledgers, and %d that need repair or have a bookie that is down"
                    .formatted(result.open(), result.unhealthy()));
        }
        if (result.open() > 0) {
            lines.add(
                    "open ledgers are not counted in the table; run the command again when their writers have closed them");
        }
        if (!planIsBalanced) {
            lines.add(
                    "the bookies remain uneven: the other ledgers are too large, must stay in their zones or racks, or fit on no writable bookie");
        }
        if (!result.dryRun() && result.bytes() > 0) {
            lines.add("the old bookies free the space after bookie.gc.absence-confirmation");
        }
        if (result.failed() > 0) {
            lines.add("%d ledgers could not be moved; run the command again when the cause is gone:"
                    .formatted(result.failed()));
            result.failures().forEach(failure -> lines.add("  " + failure));
        }
        return String.join("\n", lines);
    }
}
