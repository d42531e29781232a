package io.daybook.migrate.source;

import io.daybook.base.exec.Threads;
import java.io.File;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Says which namespace the reader process opens, and how.
 *
 * @param classPath DistributedLog's jars and their dependencies, as {@code java -cp} accepts them
 * @param settings a properties file of DistributedLog's client, or null for its defaults
 * @param javaOptions JVM options, which override the defaults
 */
public record SourceConfig(
        URI uri, String classPath, @Nullable Path settings, List<String> javaOptions) {
    private static final String MAIN = "io.daybook.migrate.reader.ReaderMain";
    private static final List<String> DEFAULT_OPTIONS = List.of(
            "-Xmx256m",
            "-XX:MaxDirectMemorySize=1g",
            "-XX:+ExitOnOutOfMemoryError",
            "-XX:+DisableAttachMechanism",
            "-XX:-UsePerfData",
            // As in conf/jvm.options, these options shorten the warm-up.
            "-XX:FreqInlineSize=160",
            "-XX:InlineSmallCode=1000",
            "-XX:LoopOptsCount=5",
            "-XX:-UseProfiledLoopPredicate",
            // Standard output carries the responses.
            "-XX:+DisplayVMOutputToStderr",
            "-Xlog:disable",
            "-Xlog:all=warning:stderr",
            "-Dlog4j.configurationFile=io/daybook/migrate/reader-log4j2.xml",
            "-Dio.netty.leakDetection.level=disabled",
            "-Dio.netty.tryReflectionSetAccessible=true",
            "--enable-native-access=ALL-UNNAMED",
            "--sun-misc-unsafe-memory-access=allow",
            "--add-opens=java.base/java.nio=ALL-UNNAMED",
            "--add-opens=java.base/java.util.zip=ALL-UNNAMED");

    /**
     * Parses the URI of a namespace, and removes a trailing slash.
     *
     * @throws IllegalArgumentException if the text is not such a URI
     */
    public static URI parseUri(String text) {
        if (!text.matches("distributedlog(-bk)?://[^/?#@\\s]+(/[^/?#\\s]+)+/?")) {
            throw new IllegalArgumentException(
                    "'%s' is not the URI of a DistributedLog namespace; use distributedlog://HOST:PORT/PATH"
                            .formatted(text));
        }
        return URI.create(text.replaceFirst("/$", ""));
    }

    List<String> command() {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(DEFAULT_OPTIONS);
        command.addAll(javaOptions);
        String jars = String.join(File.pathSeparator, jarOf(SourceConfig.class), jarOf(Threads.class), classPath);
        command.addAll(List.of("-cp", jars, MAIN, uri.toString()));
        if (settings != null) {
            command.add(settings.toString());
        }
        return command;
    }

    private static String jarOf(Class<?> type) {
        return Path.of(URI.create(
                        type.getProtectionDomain().getCodeSource().getLocation().toString()))
                .toString();
    }
}
