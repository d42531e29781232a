package io.daybook.cli.bookie;

import io.daybook.bookie.server.BookieConfig;
import io.daybook.cli.config.ConfigOptions;
import io.daybook.cli.connection.MetadataOption;
import io.daybook.cli.support.Ports;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of commands that run on a bookie's machine: its configuration file, and overrides of single settings. */
final class BookieOptions {
    @Mixin
    private final MetadataOption metadata = new MetadataOption();

    @Mixin
    private final ConfigOptions config = new ConfigOptions();

    @Option(
            names = "--port",
            paramLabel = "PORT",
            description = "port to listen on, or 0 for any free port (default: 3181)")
    private @Nullable Integer port;

    @Option(names = "--journal", paramLabel = "DIR", description = "journal directory")
    private @Nullable Path journal;

    @Option(names = "--data", paramLabel = "DIR", description = "directory for the entry logs and the index")
    private @Nullable Path data;

    /** Returns the configuration for starting the bookie, and prints the warnings about it. */
    BookieConfig readForStart() {
        return config.bookieToStart(flags(Map.of()));
    }

    /**
     * Returns the configuration for inspecting the bookie's files. {@code overrides} takes precedence over all else.
     */
    BookieConfig read(Map<String, String> overrides) {
        return config.bookie(flags(overrides));
    }

    private Map<String, String> flags(Map<String, String> overrides) {
        Map<String, String> flags = new LinkedHashMap<>();
        String uri = metadata.given();
        if (uri != null && !config.sets("metadata.uri")) {
            flags.put("metadata.uri", uri);
        }
        if (port != null) {
            flags.put("bookie.port", Integer.toString(Ports.check("--port", port)));
        }
        if (journal != null) {
            flags.put("bookie.journal.directory", journal.toString());
        }
        if (data != null) {
            flags.put("bookie.storage.directories", data.toString());
        }
        flags.putAll(overrides);
        return flags;
    }
}
