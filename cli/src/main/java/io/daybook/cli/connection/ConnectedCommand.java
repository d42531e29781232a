package io.daybook.cli.connection;

import io.daybook.cli.config.ClientOptions;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.support.CommandFailure;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/** Base class of the commands that connect to a running cluster. */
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
        metadata.deferNotice();
        try (Connection connection = Connection.open(metadata, client)) {
            return run(connection);
        } catch (Exception failure) {
            // The cause may be that the command has addressed another cluster than the user meant.
            if (!(failure instanceof CommandFailure known && known.quiet())) {
                metadata.printDeferredNotice();
            }
            throw failure;
        }
    }

    /** Validates the arguments before connecting. Throws a {@link CommandFailure} for a usage error. */
    protected void check() {}

    /** Runs the command and returns its exit code. */
    protected abstract int run(Connection connection) throws Exception;
}
