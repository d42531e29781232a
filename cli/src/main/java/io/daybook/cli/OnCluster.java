package io.daybook.cli;

import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/** A command that is about a running cluster: which one, and how to talk to it. */
abstract class OnCluster implements Callable<Integer> {
    @Mixin
    final MetadataOption metadata = new MetadataOption();

    @Mixin
    final ClientOptions client = new ClientOptions();

    @Mixin
    final OutputOptions output = new OutputOptions();

    @Override
    public Integer call() throws Exception {
        check();
        try (Connection connection = Connection.open(metadata, client)) {
            return run(connection);
        }
    }

    /** Refuses what the command line says before anything is connected; a usage error. */
    void check() {}

    abstract int run(Connection connection) throws Exception;
}
