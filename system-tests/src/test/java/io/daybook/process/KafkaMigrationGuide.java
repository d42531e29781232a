package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.manual.ManualPage;
import io.daybook.suite.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The code blocks of docs/migrate/kafka.md, with only the two addresses replaced. A block whose first line is a comment
 * with a file name is saved as that file. Every other block is a command.
 */
final class KafkaMigrationGuide {
    private static final Path GUIDE = Path.of("../docs/migrate/kafka.md");
    private static final Pattern FILE = Pattern.compile("(?s)# (\\S+)\n(.*)");

    // Maven Central has Kafka's jars, but not the scripts that start these classes.
    private static final Map<String, String> LAUNCHERS = Map.of(
            "connect-mirror-maker.sh", "org.apache.kafka.connect.mirror.MirrorMaker",
            "kafka-consumer-groups.sh", "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
            "kafka-get-offsets.sh", "org.apache.kafka.tools.GetOffsetShell",
            "kafka-topics.sh", "org.apache.kafka.tools.TopicCommand");

    private final List<String> commands = new ArrayList<>();
    private final Set<String> used = new HashSet<>();
    private final String prelude;

    KafkaMigrationGuide(Path directory, String kafka, String daybook) throws IOException, InterruptedException {
        writeLaunchers(Files.createDirectories(directory.resolve("bin")));
        for (String script : List.of("end-offsets.sh", "caught-up.sh", "fill-offsets.sh", "compare.sh")) {
            Files.copy(GUIDE.resolveSibling(script), directory.resolve(script));
        }
        String text = Files.readString(GUIDE)
                .replace("kafka.example.com:9092", kafka)
                .replace("daybook.example.com:9092", daybook);
        for (String block : ManualPage.parse(GUIDE.toString(), text).code()) {
            Matcher file = FILE.matcher(block);
            if (file.matches()) {
                Files.writeString(directory.resolve(file.group(1)), file.group(2));
            } else {
                commands.add(block);
            }
        }
        this.prelude = "cd '" + directory + "'; PATH=$PWD/bin:$PATH; " + command("export kafka=" + kafka);
    }

    private static void writeLaunchers(Path bin) throws IOException, InterruptedException {
        String classPath = Programs.classPath(
                "org.apache.kafka:connect-mirror:4.4.0",
                "org.apache.kafka:kafka-tools:4.4.0",
                "org.slf4j:slf4j-simple:1.7.36");
        for (var launcher : LAUNCHERS.entrySet()) {
            String java = String.join("' '", KafkaSandbox.java(classPath, "-XX:+UseSerialGC", launcher.getValue()));
            Path script = Files.writeString(bin.resolve(launcher.getKey()), "#!/bin/sh\nexec '" + java + "' \"$@\"\n");
            assertThat(script.toFile().setExecutable(true)).isTrue();
        }
    }

    /** Runs the only block that contains {@code text}. */
    Tool.Exit run(String text) throws IOException, InterruptedException {
        Tool.Exit exit = Tool.of("bash", "-ec").run(prelude + command(text));
        System.out.printf("%s: status %d%n%s%s", text, exit.status(), exit.output(), exit.errors());
        return exit;
    }

    /** Returns the command line of a block whose program replaces the shell, so that it receives signals. */
    List<String> server(String text) {
        return List.of("bash", "-ec", prelude + "exec " + command(text));
    }

    List<String> unusedCommands() {
        return commands.stream().filter(command -> !used.contains(command)).toList();
    }

    private String command(String text) {
        List<String> matches =
                commands.stream().filter(command -> command.contains(text)).toList();
        assertThat(matches).as("the blocks with '%s'", text).hasSize(1);
        used.addAll(matches);
        return matches.get(0);
    }
}
