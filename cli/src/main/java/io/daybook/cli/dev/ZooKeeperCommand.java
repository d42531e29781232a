package io.daybook.cli.dev;

import io.daybook.bookie.embedded.EmbeddedZooKeeper;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.Ports;
import io.daybook.cli.support.ShutdownSignal;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code daybook zookeeper}: one server, for small set-ups. */
@Command(
        name = "zookeeper",
        description = "Runs a single ZooKeeper server on this machine until it is interrupted.",
        footer = {
            "",
            "Exits with 1 when the server ended by itself, as it does when its disk is full.",
            "",
            "Example: daybook zookeeper --data zk --port 2181"
        })
public final class ZooKeeperCommand implements Callable<Integer> {

    @Option(
            names = "--data",
            paramLabel = "DIR",
            required = true,
            description = "where it keeps its data; made if missing")
    private Path data = Path.of("");

    @Option(
            names = "--port",
            paramLabel = "PORT",
            defaultValue = "2181",
            description = "port to listen on, 0 for any free one (default ${DEFAULT-VALUE})")
    private int port;

    @Mixin
    private final OutputOptions output = new OutputOptions();

    @Override
    public Integer call() {
        try (ShutdownSignal running = new ShutdownSignal();
                EmbeddedZooKeeper server = EmbeddedZooKeeper.start(data, Ports.check("--port", port))) {
            output.ready(server.uri().toString());
            running.await(server.ended());
        }
        return ExitCode.OK;
    }
}
