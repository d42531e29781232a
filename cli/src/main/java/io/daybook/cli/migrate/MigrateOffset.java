package io.daybook.cli.migrate;

import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.migrate.copy.CopyException;
import io.daybook.migrate.copy.DlsnSearch;
import io.daybook.migrate.source.Dlsn;
import io.daybook.namespace.Namespace;
import io.daybook.stream.LogStream;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code daybook migrate offset}: translates positions that an application has stored. */
@Command(
        name = "offset",
        description =
                "Translates DLSNs to the offsets of a copied stream. Prints the offset of the first record at or after each DLSN. DistributedLog is not needed.",
        footer = {"", "Example: daybook migrate offset orders 3:17:0"})
final class MigrateOffset extends ConnectedCommand {
    record Translation(String stream, String dlsn, long offset) {}

    @Parameters(index = "0", paramLabel = "STREAM", description = "name of the stream")
    private String name = "";

    @Parameters(
            index = "1..*",
            arity = "1..*",
            paramLabel = "DLSN",
            description = "SEGMENT:ENTRY:SLOT, or the result of DLSN.serialize() or DLSN.toString()")
    private List<String> texts = List.of();

    @Mixin
    private final NamespaceOptions namespace = new NamespaceOptions();

    private List<Dlsn> positions = List.of();

    @Override
    protected void check() {
        namespace.check();
        positions =
                CommandFailure.checkUsage(() -> texts.stream().map(Dlsn::parse).toList());
    }

    @Override
    protected int run(Connection connection) {
        try (Namespace streams = connection.namespace(namespace.root, namespace.name)) {
            LogStream stream = streams.open(name).join();
            for (Dlsn position : positions) {
                long offset = DlsnSearch.translate(stream, position);
                output.print(new Translation(name, position.toString(), offset), Long.toString(offset));
            }
            return ExitCode.OK;
        } catch (CopyException absent) {
            throw new CommandFailure(ExitCode.NOT_FOUND, String.valueOf(absent.getMessage()), absent);
        }
    }
}
