package io.daybook.cli.output;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The {@code --output} option, which selects text or JSON for a command's result. */
public final class OutputOptions {

    enum Format {
        TEXT,
        JSON
    }

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            defaultValue = "text",
            description = "'text', or 'json' for one JSON value per line on standard output (default: text)")
    private Format format = Format.TEXT;

    /** Prints the line that announces that a ZooKeeper server is ready. */
    public void ready(String metadata) {
        ready(metadata, null, List.of());
    }

    /** Prints the line that announces that a cluster is ready. {@code http} is the address of its proxy. */
    public void ready(String metadata, @Nullable String http, List<String> bookies) {
        if (json()) {
            Map<String, Object> line = new LinkedHashMap<>();
            line.put("ready", true);
            line.put("metadata", metadata);
            if (http != null) {
                line.put("http", http);
            }
            line.put("bookies", bookies);
            line.put("pid", ProcessHandle.current().pid());
            System.out.println(JsonOutput.line(line));
        } else {
            System.out.println("ready metadata=" + metadata
                    + (http == null ? "" : " http=" + http)
                    + (bookies.isEmpty() ? "" : " bookies=" + String.join(",", bookies)));
        }
    }

    /** Says, as JSON only, whether a destructive command has done it. */
    public void deleted(String kind, Object which, boolean done) {
        if (json()) {
            Map<String, Object> line = new LinkedHashMap<>();
            line.put(kind, which);
            line.put("deleted", done);
            System.out.println(JsonOutput.line(line));
        }
    }

    public boolean json() {
        return format == Format.JSON;
    }
}
