package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.cli.support.ProgramInfo;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import javax.tools.ToolProvider;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;

/** A {@code daybook dev} process, and the means to run other projects' programs against its Kafka port. */
final class KafkaSandbox implements AutoCloseable {
    private final Path directory;
    private final @Nullable DaybookProcess dev;
    private final String ready;
    private final List<Process> programs = new ArrayList<>();

    KafkaSandbox(Path directory) throws IOException {
        this.directory = directory;
        this.dev = DaybookProcess.start(
                directory.resolve("dev.log"),
                Map.of("XDG_RUNTIME_DIR", directory.toString()),
                DaybookProcess.devOnFreePorts(
                        "--data", directory.resolve("data").toString()));
        this.ready = dev.awaitReady();
    }

    /** Creates a sandbox for the programs alone, which use a proxy of the caller. */
    KafkaSandbox(Path directory, KafkaProxyProcess proxy) {
        this.directory = directory;
        this.dev = null;
        this.ready = "ready kafka=%s http=%s metadata=%s"
                .formatted(proxy.kafkaAddress(), proxy.httpAddress(), proxy.metadata());
    }

    String broker() {
        return readyField("kafka");
    }

    String http() {
        return readyField("http");
    }

    String metadata() {
        return readyField("metadata");
    }

    private String readyField(String name) {
        return ready.replaceAll(".* " + name + "=(\\S+).*", "$1");
    }

    /** Copies a source file of the tests' resources into the sandbox, and returns its path. */
    Path resource(String name) throws IOException {
        try (InputStream source = KafkaSandbox.class.getResourceAsStream("kafka/" + name)) {
            return Files.write(directory.resolve(name), source.readAllBytes());
        }
    }

    /** Compiles a source file of the tests' resources, and returns the class path with which it runs. */
    String compile(String name, String classPath) throws IOException {
        String[] arguments = {
            "-proc:none",
            "-cp",
            classPath,
            "-d",
            directory.toString(),
            resource(name).toString()
        };
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments))
                .isZero();
        return classPath + File.pathSeparator + directory;
    }

    static List<String> java(String classPath, String... mainAndArguments) {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Xmx512m",
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                "-cp",
                classPath));
        command.addAll(List.of(mainAndArguments));
        return command;
    }

    /** Returns a command that runs a line of the manual against this sandbox instead of the default ports. */
    List<String> shell(String line) throws IOException {
        String daybook =
                String.join(" ", java("'" + System.getProperty("java.class.path") + "'", ProgramInfo.MAIN_CLASS));
        String command = line.replace("127.0.0.1:9092", broker())
                .replace("127.0.0.1:3180", http())
                .replace("./daybook", daybook);
        Path script = Files.writeString(Files.createTempFile(directory, "step", ".sh"), command);
        return List.of("env", "DAYBOOK_METADATA=" + metadata(), "sh", script.toString());
    }

    /** Starts a program that runs until the sandbox closes. Its output goes to the file {@code log}. */
    Process start(Path log, List<String> command) throws IOException {
        Process process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(Redirect.appendTo(log.toFile()))
                .start();
        programs.add(process);
        return process;
    }

    /** Runs a program that must succeed, and returns its standard output. */
    String run(String input, List<String> command) throws IOException, InterruptedException {
        Path output = directory.resolve("program.out");
        Path errors = directory.resolve("program.err");
        Process process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectInput(Files.writeString(directory.resolve("program.in"), input)
                        .toFile())
                .redirectOutput(output.toFile())
                .redirectError(errors.toFile())
                .start();
        programs.add(process);
        assertThat(process.waitFor())
                .as("%s%s", Files.readString(output), Files.readString(errors))
                .isZero();
        return Files.readString(output);
    }

    void createTopic(String name, int partitions) throws Exception {
        try (Admin admin = Admin.create(connection())) {
            admin.createTopics(List.of(new NewTopic(name, partitions, (short) 1)))
                    .all()
                    .get();
        }
    }

    void produce(String topic, List<String> values) throws Exception {
        try (var producer = new KafkaProducer<>(connection(), new StringSerializer(), new StringSerializer())) {
            for (String value : values) {
                producer.send(new ProducerRecord<>(topic, value, value)).get();
            }
        }
    }

    /** Reads the first partition of a topic until {@code last} arrives, and returns the values. */
    List<String> readUntil(String topic, String last) {
        return readUntil(topic, values -> values.contains(last));
    }

    List<String> readUntil(String topic, Predicate<List<String>> complete) {
        try (var consumer = new KafkaConsumer<>(connection(), new StringDeserializer(), new StringDeserializer())) {
            TopicPartition partition = new TopicPartition(topic, 0);
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            List<String> values = new ArrayList<>();
            while (!complete.test(values)) {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> values.add(record.value()));
            }
            return values;
        }
    }

    private Map<String, Object> connection() {
        return Map.of("bootstrap.servers", broker());
    }

    @Override
    public void close() throws InterruptedException {
        for (Process program : programs) {
            program.destroyForcibly().waitFor();
        }
        if (dev != null) {
            dev.close();
        }
    }
}
