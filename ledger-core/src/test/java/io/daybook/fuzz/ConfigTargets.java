package io.daybook.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.daybook.base.config.ConfigProblems;
import io.daybook.base.config.ConfigTree;
import io.daybook.base.config.DataSize;
import io.daybook.base.config.Durations;
import io.daybook.ledger.Replication;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** Fuzz targets for the parsers of configuration values. */
final class ConfigTargets {
    private ConfigTargets() {}

    static List<Target> all() {
        return List.of(
                Target.of(
                        "quantities",
                        ConfigTargets::quantity,
                        IllegalArgumentException.class,
                        lines("512MiB", "5ms", "1h", "3/3/2")),
                Target.of(
                        "settings",
                        ConfigTargets::settings,
                        ConfigProblems.class,
                        lines("a.size=5MiB\na.time=3s\nb=1,2\nc=3\nd=true\na.where=/x")));
    }

    private static void quantity(byte[] input) {
        String text = new String(input, UTF_8);
        IllegalArgumentException refused = null;
        try {
            DataSize size = DataSize.parse(text);
            check(DataSize.parse(size.toString()).equals(size), text);
        } catch (IllegalArgumentException noSize) {
            refused = noSize;
        }
        try {
            Duration duration = Durations.parse(text);
            check(Durations.parse(Durations.format(duration)).equals(duration), text);
        } catch (IllegalArgumentException noDuration) {
            refused = noDuration;
        }
        Replication replication = Replication.parse(text);
        check(Replication.parse(replication.toString()).equals(replication), text);
        if (refused != null) {
            throw refused;
        }
    }

    /**
     * Parses lines of the form {@code path=value}. The first line is treated as a command-line flag, and the others as
     * the content of a configuration file.
     */
    private static void settings(byte[] input) {
        String text = new String(input, UTF_8);
        ConfigTree.Builder builder = ConfigTree.builder("file");
        int line = 0;
        for (String each : text.split("\n", -1)) {
            int equals = Math.max(0, each.indexOf('='));
            String path = each.substring(0, equals);
            if (line++ == 0) {
                builder.flag(path, each.substring(equals));
            } else {
                builder.value(path, each.substring(Math.min(each.length(), equals + 1)), line);
            }
        }
        ConfigTree tree = builder.build();
        var a = tree.section("a");
        a.size("size", DataSize.mebibytes(1), DataSize.bytes(1), DataSize.mebibytes(100));
        a.duration("time", Duration.ofSeconds(1), Duration.ZERO, Duration.ofDays(1));
        a.path("where");
        tree.paths("b", List.of());
        tree.integer("c", 1, 0, 10);
        tree.bool("d", false);
        tree.check();
    }

    private static List<byte[]> lines(String... texts) {
        return Stream.of(texts).map(text -> text.getBytes(UTF_8)).toList();
    }

    private static void check(boolean same, String text) {
        if (!same) {
            throw new AssertionError("'" + text + "' changed in a format and parse round trip");
        }
    }
}
