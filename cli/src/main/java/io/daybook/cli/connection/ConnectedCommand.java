package io.daybook.cli.connection;

import io.daybook.cli.config.ClientOptions;
import io.daybook.cli.output.OutputOptions;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/** A command that is about a running cluster: which one, and how to talk to it. */
public abstract class ConnectedCommand implements Callable<Integer> {
    @Mixin
    protected final MetadataOption metadata = new MetadataOption();

    @Mixin
    protected final ClientOptions client = new ClientOptions();

    @Mixin
    protected final OutputOptions output = new OutputOptions();

    @Override
    public Integer call() throws Exception {
        check();
        try (Connection connection = Connection.open(metadata, client)) {
            return run(connection);
        }
    }

    /** Refuses what the command line says before anything is connected; a usage error. */
    protected void check() {}

    protected abstract int run(Connection connection) throws Exception;
}
