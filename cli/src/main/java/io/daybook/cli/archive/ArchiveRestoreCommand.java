package io.daybook.cli.archive;

import io.daybook.backup.archive.ArchiveRestoreOptions;
import io.daybook.base.objects.ObjectStores;
import io.daybook.cli.backup.RestoreFromArchive;
import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ConfirmOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.stream.metadata.proto.ArchiveRestoreRecord.Mode;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code daybook archive restore}: fills an empty namespace from the archive of another cluster. */
@Command(
        name = "restore",
        description = {
            "Restores the streams, topics, cursors, Kafka groups, defaults and access rules of another cluster from its archive, into an empty namespace. It copies no records. This cluster then owns the archive.",
            "The records that were not archived are lost. Each stream skips 2^40 offsets after its last archived record, so that no offset is used twice; --yes accepts that loss for readers.",
            "Prints each stream's last archived record. Repeat the command if it is interrupted. Exits with 7, and creates no stream, if objects are missing or damaged."
        },
        footer = {"", "Example: daybook archive restore 's3://history/daybook?region=eu-west-1' --dry-run"})
final class ArchiveRestoreCommand extends ConnectedCommand {
    @Mixin
    private final NamespaceOptions namespace = new NamespaceOptions();

    @Parameters(
            paramLabel = "LOCATION",
            description = "the archive or a copy of it: s3://BUCKET/PREFIX, or a directory")
    private String location = "";

    @Option(
            names = "--no-gap",
            description = "continue each stream at its archived end, after 'archive run --final' in the old cluster")
    private boolean noGap;

    @Option(
            names = "--read-only",
            description =
                    "rehearse the restore while the old cluster runs: never change the archive, and reject all appends to the restored streams")
    private boolean readOnly;

    @Option(
            names = "--accept-data-loss",
            description = "restore what is left even if objects are missing or damaged, and let readers skip the rest")
    private boolean acceptDataLoss;

    @Mixin
    private final ConfirmOptions confirm = new ConfirmOptions();

    private boolean confirmed;

    @Override
    protected void check() {
        namespace.check();
        String uri = CommandFailure.checkUsage(() -> ObjectStores.normalize(location));
        if (noGap && readOnly) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "specify either --no-gap or --read-only; to check a planned move, use --no-gap --dry-run");
        }
        confirmed = confirm.proceed(RestoreFromArchive.action(uri, mode()));
    }

    private Mode mode() {
        return readOnly ? Mode.REHEARSAL : noGap ? Mode.MOVE : Mode.DISASTER;
    }

    @Override
    protected int run(Connection connection) throws IOException {
        return RestoreFromArchive.run(
                connection,
                namespace.root,
                namespace.name,
                new ArchiveRestoreOptions(ObjectStores.normalize(location), mode(), !confirmed, acceptDataLoss, null),
                output);
    }
}
