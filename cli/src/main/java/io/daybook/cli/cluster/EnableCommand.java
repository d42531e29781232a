package io.daybook.cli.cluster;

import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ConfirmOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.metadata.StreamFeature;
import java.util.Arrays;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code daybook cluster enable}: permits the streams of a namespace to use a feature. */
@Command(
        name = "enable",
        description =
                "Permits the streams of a namespace to use a feature. Earlier releases cannot open a stream that has used it, so this ends the possibility of a rollback. A namespace that this release has created permits merge.",
        footer = {"", "Example: daybook cluster enable merge --dry-run"})
final class EnableCommand extends ConnectedCommand {
    @Parameters(
            paramLabel = "FEATURE",
            description =
                    "merge: merge small adjacent segments into one ledger; kafka-batches: keep the compression of Kafka producers in new topics, whose consumers then need the same codec")
    private String label = "";

    @Mixin
    private final NamespaceOptions namespace = new NamespaceOptions();

    @Mixin
    private final ConfirmOptions confirm = new ConfirmOptions();

    record Enabled(String namespace, String feature, boolean enabled) {}

    @Override
    protected void check() {
        namespace.check();
        feature();
    }

    private StreamFeature feature() {
        List<String> labels =
                Arrays.stream(StreamFeature.values()).map(StreamFeature::label).toList();
        if (!labels.contains(label)) {
            throw new CommandFailure(
                    ExitCode.USAGE, "there is no feature '%s'; choose from %s".formatted(label, labels));
        }
        return StreamFeature.values()[labels.indexOf(label)];
    }

    @Override
    protected int run(Connection connection) {
        NamespaceLayout layout =
                connection.binding(namespace.root, namespace.name).resolve().join();
        NamespaceFeatures features = new NamespaceFeatures(connection.store(), layout, connection.loop());
        boolean enabled = features.isEnabled(feature()).join();
        if (!enabled) {
            NamespaceFeatures.Lacking lacking = features.lacking(feature()).join();
            if (!lacking.servers().isEmpty()) {
                throw new CommandFailure(
                        ExitCode.REFUSED,
                        "the proxies or janitors %s lack the feature %s; upgrade them first"
                                .formatted(lacking.servers(), label));
            }
            if (!lacking.clients().isEmpty()) {
                System.err.printf(
                        "warning: the clients %s lack the feature, and cannot open a stream that has used it%n",
                        lacking.clients());
            }
            enabled = confirm.proceed("enable %s in %s, after which earlier releases cannot open all streams"
                    .formatted(label, layout.root()));
            if (enabled) {
                features.enable(List.of(feature().stored())).join();
            }
        }
        output.printFields(new Enabled(layout.root(), label, enabled));
        return ExitCode.OK;
    }
}
