package io.daybook.cli.dev;

import io.daybook.bookie.embedded.EmbeddedZooKeeper;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.Ports;
import io.daybook.cli.support.ShutdownSignal;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code daybook zookeeper}: runs a standalone ZooKeeper server for small installations. */
@Command(
        name = "zookeeper",
        description = "Runs a single ZooKeeper server on this machine until it is interrupted.",
        footer = {
            "",
            "Exits with 1 if the server stops because of an error, such as a full disk.",
            "",
            "Example: daybook zookeeper --data zk --port 2181"
        })
public final class ZooKeeperCommand implements Callable<Integer> {

    @Option(names = "--data", paramLabel = "DIR", required = true, description = "data directory; created if missing")
    private Path data = Path.of("");

    @Option(
            names = "--port",
            paramLabel = "PORT",
            defaultValue = "2181",
            description = "port to listen on, or 0 for any free port (default: ${DEFAULT-VALUE})")
    private int port;

    @Mixin
    private final OutputOptions output = new OutputOptions();

    @Override
    public Integer call() {
        try (ShutdownSignal shutdown = new ShutdownSignal();
                EmbeddedZooKeeper server = EmbeddedZooKeeper.start(data, Ports.check("--port", port))) {
            new ReadyMessage(server.uri().toString(), null, List.of()).print(output);
            shutdown.await(server.ended());
        }
        return ExitCode.OK;
    }
}
