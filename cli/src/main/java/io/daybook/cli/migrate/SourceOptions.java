package io.daybook.cli.migrate;

import io.daybook.benchmarks.compare.StockRelease;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.DefaultRelease;
import io.daybook.cli.support.ExitCode;
import io.daybook.migrate.source.SourceConfig;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments that select a namespace of DistributedLog, and the client that reads it. */
final class SourceOptions {
    @Parameters(index = "0", paramLabel = "URI", description = "the namespace to copy: distributedlog://HOST:PORT/PATH")
    private String uri = "";

    @Option(
            names = "--class-path",
            paramLabel = "PATH",
            description =
                    "DistributedLog's jars with their dependencies, such as '/opt/bookkeeper/lib/*' (default in the source tree: a release from Maven Central)")
    private @Nullable String classPath;

    @Option(
            names = "--source-config",
            paramLabel = "FILE",
            description = "properties file of DistributedLog's client, with settings such as digestPw or zkAclId")
    private @Nullable Path settings;

    @Option(
            names = "--java-option",
            paramLabel = "OPTION",
            description =
                    "a JVM option of the process that reads the source, such as --java-option=-Dzookeeper.client.secure=true; may be repeated")
    private List<String> javaOptions = List.of();

    void check() {
        CommandFailure.checkUsage(() -> SourceConfig.parseUri(uri));
        if (settings != null && !(Files.isRegularFile(settings) && Files.isReadable(settings))) {
            throw new CommandFailure(
                    ExitCode.USAGE, "%s is not a readable file; correct --source-config".formatted(settings));
        }
    }

    /** Returns the configuration, and downloads DistributedLog if necessary. */
    SourceConfig read() throws IOException {
        if (settings != null && startsWithByteOrderMark(settings)) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "%s starts with a byte order mark, so DistributedLog would misread it; save it as ASCII or ISO 8859-1"
                            .formatted(settings));
        }
        String jars = classPath != null
                ? classPath
                : DefaultRelease.of(StockRelease.Product.DISTRIBUTEDLOG, "--class-path")
                        .classPath(List.of());
        return new SourceConfig(SourceConfig.parseUri(uri), jars, settings, javaOptions);
    }

    private static boolean startsWithByteOrderMark(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return HexFormat.of().formatHex(in.readNBytes(3)).matches("efbbbf|(feff|fffe).*");
        }
    }
}
