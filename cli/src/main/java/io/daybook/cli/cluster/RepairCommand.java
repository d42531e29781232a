package io.daybook.cli.cluster;

import io.daybook.base.config.Durations;
import io.daybook.base.exec.Loop;
import io.daybook.bookie.repair.RepairConfig;
import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.metadata.repair.RepairSettings;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code daybook cluster repair}: controls automatic re-replication for the whole cluster. */
@Command(
        name = "repair",
        description =
                "Switches automatic repair (re-replication) on or off for the whole cluster, or sets when a bookie is treated as lost.",
        footer = {
            "",
            "Examples: daybook cluster repair --off",
            "          daybook cluster repair --lost-after 0s    # repairs the ledgers of all bookies that are down"
        })
final class RepairCommand extends ConnectedCommand {
    @ArgGroup(multiplicity = "1")
    private Choice choice = new Choice();

    static final class Choice {
        @Option(names = "--on", description = "switch repair on")
        private boolean on;

        @Option(names = "--off", description = "switch repair off, for example during network maintenance")
        private boolean off;

        @Option(
                names = "--lost-after",
                paramLabel = "TIME",
                description = "how long a bookie may be down before its ledgers are re-replicated, such as 5min")
        private @Nullable Duration lostAfter;
    }

    @Override
    protected void check() {
        Duration time = choice.lostAfter;
        if (time != null && (time.isNegative() || time.compareTo(RepairConfig.LOST_AFTER_MAX) > 0)) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "--lost-after is %s but must be between 0s and %s; use --off to disable repair"
                            .formatted(Durations.format(time), Durations.format(RepairConfig.LOST_AFTER_MAX)));
        }
    }

    @Override
    protected int run(Connection connection) {
        RepairSettings repair = new RepairSettings(connection.store(), connection.layout());
        Loop loop = connection.loop();
        if (choice.lostAfter != null) {
            repair.setDelay(choice.lostAfter, loop).join();
            System.err.printf("a bookie counts as lost after %s%n", Durations.format(choice.lostAfter));
        } else {
            repair.setEnabled(choice.on, loop).join();
            System.err.printf("repair is %s%n", choice.on ? "on" : "off");
        }
        return ExitCode.OK;
    }
}
