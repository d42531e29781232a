package io.daybook.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import io.daybook.base.config.ConfigSetting;
import io.daybook.base.config.ConfigTree;
import io.daybook.cli.Main;
import io.daybook.cli.config.ConfigFile;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.LedgerClient;
import io.daybook.micrometer.MetricsBinder;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.ProxyClient;
import io.daybook.proxy.proto.AppendRequest;
import io.daybook.replica.Replica;
import io.daybook.stream.LogStream;
import io.daybook.testkit.TestCluster;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Checks the promises of docs/reference/compatibility.md against three lists.
 *
 * <p>{@code promises.txt} has the API types, the commands with their options, the settings with their bounds, the exit
 * codes, the gRPC calls and the metrics. Lines are only added; a line may be edited to accept more, such as a wider
 * bound. {@code promises-frozen.txt} has the internal types that must keep working, and {@code promises-leaks.txt} the
 * API signatures that mention internal types. These two lists never grow.
 */
final class PromisesTest {
    private static final Path API_LIST = Path.of("src/test/resources/io/daybook/compatibility/promises.txt");

    // The sizes of the two lists that must not grow. Lower them when a type becomes API; never raise them.
    private static final int FROZEN_LINES = 525;
    private static final int LEAKS = 70;

    /** The public constructors that each configuration record is promised to have. Never raise or add a number. */
    private static final Map<String, Integer> CONSTRUCTORS = Map.ofEntries(
            Map.entry("AdminConfig", 1),
            Map.entry("AppendOptions", 2),
            Map.entry("BookieConfig", 5),
            Map.entry("ClientConfig", 3),
            Map.entry("CursorOptions", 1),
            Map.entry("EmbeddedBookies$Options", 2),
            Map.entry("GcConfig", 1),
            Map.entry("JournalConfig", 2),
            Map.entry("LedgerOptions", 1),
            Map.entry("NamespaceConfig", 3),
            Map.entry("OpenOptions", 1),
            Map.entry("PlacementConfig", 1),
            Map.entry("ProxyClientConfig", 1),
            Map.entry("ReaderConfig", 1),
            Map.entry("ReaderOptions", 2),
            Map.entry("RecoveryLimits", 1),
            Map.entry("RepairConfig", 2),
            Map.entry("Retention", 1),
            Map.entry("SecurityConfig", 1),
            Map.entry("ServerLimits", 1),
            Map.entry("StorageConfig", 2),
            Map.entry("StreamConfig", 2),
            Map.entry("TlsConfig", 1),
            Map.entry("TlsSettings", 1),
            Map.entry("WriterConfig", 2),
            Map.entry("WriterOptions", 1));

    /** One type of each API package. API types in other packages are those with a heading in the list. */
    private static final List<Class<?>> PACKAGES = List.of(
            LedgerClient.class,
            LogStream.class,
            Namespace.class,
            Replica.class,
            ProxyClient.class,
            TestCluster.class,
            MetricsBinder.class);

    private static final Pattern METERS = Pattern.compile("^\\| (`.+?`) \\| ([^|]*)\\|", Pattern.MULTILINE);
    private static final Pattern METER = Pattern.compile("`([a-z.]+)`");

    /** What exists today apart from Java types: commands, settings, exit codes, gRPC calls and metrics. */
    private static final PromiseList operations = new PromiseList();

    private static PromiseList api;
    private static PromiseList frozen;
    private static PromiseList knownLeaks;
    private static ApiGuard guard;

    @BeforeAll
    static void collect() throws Exception {
        api = PromiseList.read("promises.txt");
        frozen = PromiseList.read("promises-frozen.txt");
        knownLeaks = PromiseList.read("promises-leaks.txt");
        List<Class<?>> candidates = new ArrayList<>();
        for (Class<?> one : PACKAGES) {
            candidates.addAll(typesInPackageOf(one));
        }
        guard = new ApiGuard(candidates, api, frozen);

        commands("daybook", Main.commandLine());
        Set<String> settings = section("settings");
        for (ConfigSetting setting : ConfigFile.settings(ConfigTree.builder("").build())) {
            settings.add(setting.path() + (setting.min() == null ? "" : " " + setting.min() + " to " + setting.max()));
        }
        for (Field code : ExitCode.class.getDeclaredFields()) {
            section("exit codes").add(code.getInt(null) + " " + code.getName());
        }
        calls(AppendRequest.getDescriptor().getFile());
        collectMetrics();
    }

    @Test
    void everythingThatWasPromisedStillExists() {
        assertThat(api.plus(frozen).missingFrom(guard.available().plus(operations)))
                .as("promised but gone: restore it, as a deprecated delegate if necessary")
                .isEmpty();
    }

    @Test
    void noPromisedInterfaceGainsAnAbstractMethod() {
        assertThat(guard.newAbstractMethods())
                .as("new abstract methods break existing implementations: give them a default")
                .isEmpty();
    }

    @Test
    void allOfTheApiIsListed() throws IOException {
        PromiseList expected = api.plus(guard.expectedApi()).plus(operations);
        Path updated = Files.writeString(Path.of("target", "promises.txt"), expected.toString());

        assertThat(expected.missingFrom(api))
                .as(
                        "new API: make it non-public, mark it @Internal, or promise it permanently with%ncp %s %s",
                        updated.toAbsolutePath(), API_LIST.toAbsolutePath())
                .isEmpty();
    }

    @Test
    void noNewApiSignatureMentionsAnInternalType() {
        assertThat(guard.leaks().missingFrom(knownLeaks))
                .as("API signatures that mention an internal type: use an API type instead, or mark the member "
                        + "@Internal (see docs/internals/changing-the-api.md)")
                .isEmpty();
    }

    @Test
    void frozenAndLeakListsDoNotGrow() {
        assertThat(knownLeaks.missingFrom(guard.leaks()))
                .as("no longer leaks: remove them from promises-leaks.txt")
                .isEmpty();
        assertThat(knownLeaks.lineCount())
                .as("lines in promises-leaks.txt, which accepts no new leaks")
                .isEqualTo(LEAKS);
        assertThat(frozen.lineCount())
                .as("lines in promises-frozen.txt: new members of frozen types need no entry, and old ones stay")
                .isEqualTo(FROZEN_LINES);
    }

    @Test
    void frozenTypesAreMarkedInternalAndApiTypesAreNot() {
        assertThat(guard.wrongMarks()).isEmpty();
    }

    @Test
    void frozenTypesAreHiddenFromJavadoc() throws IOException {
        Map<Class<?>, Long> typesPerFile = guard.frozenTypes().stream()
                .collect(Collectors.groupingBy(each -> each.type().getNestHost(), Collectors.counting()));

        for (Map.Entry<Class<?>, Long> file : typesPerFile.entrySet()) {
            assertThat(source(file.getKey())
                            .lines()
                            .filter(line -> line.contains("* @hidden"))
                            .count())
                    .as(
                            "@hidden tags in %s: each frozen type needs its own, even a nested one",
                            file.getKey().getName())
                    .isGreaterThanOrEqualTo(file.getValue());
        }
    }

    @Test
    void noConfigurationGainsAPublicConstructor() {
        assertThat(guard.extraConstructors(CONSTRUCTORS))
                .as("configurations grow through their builders: mark the canonical constructor @Internal and add no "
                        + "other (see docs/internals/changing-the-api.md)")
                .isEmpty();
    }

    // ---- collecting the current API

    private static String source(Class<?> type) throws IOException {
        String file = "src/main/java/" + type.getName().replace('.', '/') + ".java";
        try (Stream<Path> modules = Files.walk(Path.of(".."), 2)) {
            return Files.readString(modules.map(module -> module.resolve(file))
                    .filter(Files::exists)
                    .findFirst()
                    .orElseThrow());
        }
    }

    /** Returns all types in the package of {@code one}, whether they are loaded from a directory or from a jar. */
    private static List<Class<?>> typesInPackageOf(Class<?> one) throws Exception {
        String directory = one.getPackageName().replace('.', '/');
        Path module =
                Path.of(one.getProtectionDomain().getCodeSource().getLocation().toURI());
        try (FileSystem jar = Files.isDirectory(module) ? null : FileSystems.newFileSystem(module);
                Stream<Path> files = Files.list(jar == null ? module.resolve(directory) : jar.getPath(directory))) {
            List<Class<?>> found = new ArrayList<>();
            for (Path file : files.toList()) {
                String name = file.getFileName().toString();
                if (name.endsWith(".class") && !name.equals("package-info.class")) {
                    found.add(Class.forName(
                            one.getPackageName() + "." + name.replace(".class", ""), false, one.getClassLoader()));
                }
            }
            return found;
        }
    }

    private static void commands(String name, CommandLine command) {
        Set<String> lines = section(name);
        for (OptionSpec option : command.getCommandSpec().options()) {
            for (String word : option.usageHelp() || option.versionHelp() ? new String[0] : option.names()) {
                if (option.type().isEnum()) {
                    Stream.of(option.type().getEnumConstants()).forEach(value -> lines.add(word + " " + value));
                } else {
                    lines.add(option.arity().min() == 0 ? word : word + " VALUE");
                    lines.add(option.arity().max() == 0 ? word : word + " VALUE");
                }
            }
        }
        command.getCommandSpec()
                .positionalParameters()
                .forEach(words -> lines.add("argument " + words.index().min()));
        command.getSubcommands().forEach((word, below) -> commands(name + " " + word, below));
    }

    private static void calls(FileDescriptor file) {
        for (ServiceDescriptor service : file.getServices()) {
            for (MethodDescriptor call : service.getMethods()) {
                section("grpc " + service.getFullName())
                        .add("%s(%s) %s"
                                .formatted(
                                        call.getName(),
                                        call.getInputType().getName(),
                                        call.getOutputType().getName()));
            }
        }
        for (Descriptor message : file.getMessageTypes()) {
            for (FieldDescriptor field : message.getFields()) {
                section("grpc " + message.getFullName())
                        .add("%d %s %s"
                                .formatted(
                                        field.getNumber(),
                                        field.getType().name().toLowerCase(Locale.ROOT),
                                        field.getName()));
            }
        }
    }

    /** Collects the metrics from the manual, which {@code DocsTest} compares with the sources. */
    private static void collectMetrics() throws IOException {
        Matcher row = METERS.matcher(Files.readString(Path.of("..", "docs", "reference", "metrics.md")));
        while (row.find()) {
            Matcher name = METER.matcher(row.group(1));
            while (name.find()) {
                section("meters").add((name.group(1) + " " + row.group(2)).strip());
            }
        }
    }

    private static Set<String> section(String heading) {
        return operations.section(heading);
    }
}
