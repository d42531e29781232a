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

/** Which bookie a command of its own machine means: its configuration, and the options that are above it. */
final class BookieOptions {
    @Mixin
    private final MetadataOption metadata = new MetadataOption();

    @Mixin
    private final ConfigOptions config = new ConfigOptions();

    @Option(names = "--port", paramLabel = "PORT", description = "port to listen on, 0 for any free one (default 3181)")
    private @Nullable Integer port;

    @Option(names = "--journal", paramLabel = "DIR", description = "directory of the journal")
    private @Nullable Path journal;

    @Option(names = "--data", paramLabel = "DIR", description = "directory of entry logs and index")
    private @Nullable Path data;

    /** The configuration of a bookie that is to start. */
    BookieConfig toStart() {
        return config.bookieToStart(flags(Map.of()));
    }

    /** The configuration of a bookie whose files are looked at, with {@code more} above it. */
    BookieConfig read(Map<String, String> more) {
        return config.bookie(flags(more));
    }

    private Map<String, String> flags(Map<String, String> more) {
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
        flags.putAll(more);
        return flags;
    }
}
