package io.daybook.cli.stream;

import io.daybook.base.objects.ObjectStores;
import io.daybook.base.time.SystemClock;
import io.daybook.cli.config.ClientOptions;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.transport.NettyLoops;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.archive.ArchiveCatalog;
import io.daybook.namespace.client.ArchiveNamespace;
import io.daybook.stream.archive.ArchiveConfig;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The option {@code --archive URI}, with which a command reads an archive instead of a cluster. */
final class ArchiveUriOption {
    private static final List<String> CLUSTER_OPTIONS =
            List.of("--metadata", "--proxy", "--namespace", "--stream-root", "--follow", "--cursor", "--take-over");

    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec command;

    @Option(
            names = "--archive",
            paramLabel = "URI",
            description =
                    "read the archive in this directory or s3://BUCKET/PREFIX, without a cluster; exits with 7 if damage or a gap may affect the result")
    private @Nullable String uri;

    /** The work of a command, which returns its exit code. */
    interface Body {
        int run(Namespace namespace) throws Exception;
    }

    boolean isGiven() {
        return uri != null;
    }

    int run(ClientOptions client, Body body) throws Exception {
        for (String option : CLUSTER_OPTIONS) {
            if (Objects.requireNonNull(command).commandLine().getParseResult().hasMatchedOption(option)) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "%s needs a cluster, and cannot be combined with --archive; omit one of the two"
                                .formatted(option));
            }
        }
        String location = CommandFailure.checkUsage(() -> ObjectStores.normalize(Objects.requireNonNull(uri)));
        ArchiveConfig config = client.readForArchive();
        Set<String> printed = new TreeSet<>();
        Consumer<String> warn = message -> {
            if (printed.add(message)) {
                System.err.println("warning: " + message);
            }
        };
        AtomicBoolean affected = new AtomicBoolean();
        try (NettyLoops threads = NettyLoops.start("db-client", 1, SystemClock.INSTANCE);
                Namespace namespace = ArchiveCatalog.open(
                                location, config, threads.loops().of(0), warn)
                        .thenApply(archive ->
                                new ArchiveNamespace(archive, warn.andThen(problem -> affected.set(true)), warn))
                        .join()) {
            int exitCode = body.run(namespace);
            return exitCode == ExitCode.OK && affected.get() ? ExitCode.PROBLEMS : exitCode;
        }
    }
}
