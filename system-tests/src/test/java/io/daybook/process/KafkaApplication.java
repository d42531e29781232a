package io.daybook.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/**
 * A process that runs commands with a stock Kafka client. It reads one command from each line of its input, and prints
 * {@code done} after each:
 *
 * <ul>
 *   <li>{@code create PARTITIONS KEY=VALUE,...} creates its topic, and {@code change} with such arguments changes it.
 *   <li>{@code describe} prints {@code topic PARTITIONS KEY=VALUE,...} with the sorted configs that are not defaults.
 *   <li>{@code produce FROM TO} sends records with these numbers as keys, excluding the last, to the partitions in
 *       turn. It prints {@code acknowledged PARTITION OFFSET KEY} for each.
 *   <li>{@code consume} starts a member of a group, which works for 1.2 s after each batch of records. It prints
 *       {@code assigned} after each rebalance, and {@code received PARTITION OFFSET KEY} for each record.
 * </ul>
 *
 * <p>Any other output is a failure. The environment has the {@code NAME} of the topic, group and user, the {@code VALUE}
 * of all records, and the {@code BROKERS}, the certificate {@code AUTHORITY} and the {@code PASSWORD} for connections.
 *
 * <p>Thread safety: belongs to the thread of the test.
 */
final class KafkaApplication implements AutoCloseable {
    final String name;
    final KafkaDeliveries deliveries;

    private final Path log;
    private final Process process;
    private final InputStream output;
    private String incompleteLine = "";
    private String description = "";
    private int runningCommands;

    KafkaApplication(String name, Tool program, Map<String, String> connection, Path directory) throws IOException {
        this.name = name;
        this.deliveries = new KafkaDeliveries(name);
        this.log = directory.resolve(name + ".log");
        Path events = directory.resolve(name + ".out");
        ProcessBuilder builder = new ProcessBuilder(program.command())
                .redirectOutput(events.toFile())
                .redirectError(log.toFile());
        builder.environment().putAll(connection);
        builder.environment().putAll(Map.of("NAME", name, "VALUE", "0123456789".repeat(200)));
        this.process = builder.start();
        this.output = Files.newInputStream(events);
    }

    /** Queues a command. */
    void send(String command) throws IOException {
        readOutput();
        runningCommands++;
        process.getOutputStream().write((command + "\n").getBytes(UTF_8));
        process.getOutputStream().flush();
    }

    boolean isIdle() {
        return runningCommands == 0;
    }

    /** Returns the latest result of {@code describe}, in the form of the arguments of {@code create}. */
    String description() {
        return description;
    }

    /** Processes the new output, without waiting. Fails if the application has failed. */
    void readOutput() throws IOException {
        String text = incompleteLine + new String(output.readAllBytes(), UTF_8);
        int end = text.lastIndexOf('\n') + 1;
        incompleteLine = text.substring(end);
        text.substring(0, end).lines().forEach(this::accept);
        if (!process.isAlive()) {
            throw new AssertionError("%s has exited: %s".formatted(name, Files.readString(log)));
        }
    }

    private void accept(String line) {
        String[] words = line.split(" ", 2);
        switch (words[0]) {
            case "done" -> {
                runningCommands--;
                deliveries.flushed();
            }
            case "topic" -> description = words[1];
            case "assigned" -> deliveries.assigned();
            case "acknowledged" -> deliveries.acknowledged(words[1]);
            case "received" -> deliveries.received(words[1]);
            default -> throw new AssertionError("%s printed '%s'; see %s".formatted(name, line, log));
        }
    }

    @Override
    public String toString() {
        return "%s (see its output in %s)".formatted(name, log.getParent());
    }

    @Override
    public void close() throws IOException, InterruptedException {
        process.destroyForcibly().waitFor();
        output.close();
    }
}
