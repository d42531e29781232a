package io.daybook.cli.access;

import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.namespace.access.AccessStore;
import picocli.CommandLine.Mixin;

/** Base class of the commands that read or change the access rules or users of a namespace. */
abstract class AccessStoreCommand extends ConnectedCommand {
    @Mixin
    private final NamespaceOptions namespace = new NamespaceOptions();

    @Override
    protected void check() {
        namespace.check();
    }

    @Override
    protected final int run(Connection connection) {
        runAndPrint(connection.access(namespace.root, namespace.name));
        return ExitCode.OK;
    }

    abstract void runAndPrint(AccessStore store);
}
