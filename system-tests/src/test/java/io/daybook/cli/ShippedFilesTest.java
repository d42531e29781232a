package io.daybook.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.cli.support.ExitCode;
import io.daybook.suite.Programs;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.w3c.dom.NodeList;
import org.yaml.snakeyaml.Yaml;
import picocli.CommandLine;

/** Checks that the files in deploy/, and the other files that packages include, are consistent with the program. */
class ShippedFilesTest {
    // Tests run in their module's directory.
    private static final Path ROOT = Path.of("..");
    private static final Path DEPLOY = ROOT.resolve("deploy");
    private static final String URI = "zk+hierarchical://zookeeper:2181/ledgers";

    @ParameterizedTest
    @ValueSource(strings = {"bookie.yaml", "proxy.yaml", "zookeeper.yaml"})
    void eachExampleIsValidAsShippedAndWithAllItsSettings(String name, @TempDir Path directory) throws IOException {
        Path example = DEPLOY.resolve("conf").resolve(name);
        Path all = directory.resolve(name);
        Files.writeString(
                all,
                Pattern.compile("^( *)#(?=\\S)", Pattern.MULTILINE)
                        .matcher(Files.readString(example))
                        .replaceAll("$1"));

        CommandOutcome.daybook("config", "check", example.toString()).assertSucceeded(0);
        assertThat(CommandOutcome.daybook("config", "show", all.toString())
                        .assertSucceeded(0)
                        .text()
                        .lines())
                .filteredOn(line -> line.contains(name + ":"))
                .hasSizeGreaterThan(5);
    }

    @ParameterizedTest
    @ValueSource(strings = {"test", "package", "bench micro", "bench compare"})
    void reportsWhenCommandNeedsSourceTree(String command) {
        CommandOutcome.daybook(command.split(" ")).assertFailed(ExitCode.USAGE, "source tree");
    }

    @Test
    void servicesUseExistingCommandsAndShippedFiles() throws IOException {
        int services = 0;
        try (Stream<Path> units = Files.list(DEPLOY.resolve("systemd"))) {
            for (Path unit : units.toList()) {
                Matcher command = Pattern.compile("^ExecStart=daybook (.*)$", Pattern.MULTILINE)
                        .matcher(Files.readString(unit));
                assertThat(command.find()).as(unit.toString()).isTrue();
                List<String> words = List.of(command.group(1).split(" "));

                CommandLine.ParseResult parsed = Main.commandLine().parseArgs(words.toArray(String[]::new));

                assertThat(parsed.errors()).isEmpty();
                assertThat(words)
                        .filteredOn(word -> word.startsWith("/etc/daybook/"))
                        .allSatisfy(file -> assertThat(
                                        DEPLOY.resolve("conf").resolve(file.substring("/etc/daybook/".length())))
                                .exists());
                services++;
            }
        }
        assertThat(services).isEqualTo(4);
    }

    @Test
    @Tag("deploy")
    void theChartRendersValidSettings(@TempDir Path directory) throws Exception {
        int found = 0;
        int pods = 0;
        for (Map<?, ?> resource : chart()) {
            if (resource.get("spec") instanceof Map<?, ?> spec && spec.get("template") instanceof Map<?, ?> pod) {
                assertThat((Map<?, ?>) pod.get("spec"))
                        .as("variables that Kubernetes sets for services are no settings")
                        .extracting("enableServiceLinks")
                        .isEqualTo(false);
                assertThat(pod.toString())
                        .as("the network policy names this port")
                        .contains("name=admin, containerPort=8080");
                pods++;
            }
            if (resource.get("kind").equals("ConfigMap")) {
                for (Map.Entry<?, ?> file : ((Map<?, ?>) resource.get("data")).entrySet()) {
                    Path settings = Files.writeString(
                            directory.resolve(file.getKey().toString()),
                            file.getValue().toString());
                    assertThat(CommandOutcome.daybook("config", "check", settings.toString())
                                    .text())
                            .isEqualTo("no problems\n");
                    assertThat(file.getValue().toString()).contains("port: 8080");
                    found++;
                }
            }
        }

        assertThat(found).isEqualTo(3);
        assertThat(pods).isEqualTo(3);
    }

    @Test
    @Tag("deploy")
    void theChartAdmitsOnlyItsOwnPodsByDefault() throws Exception {
        List<Map<?, ?>> policies = chart("--set-json", "clients=[]", "--set-json", "operators=[]").stream()
                .filter(resource -> resource.get("kind").equals("NetworkPolicy"))
                .toList();

        assertThat(policies).hasSize(1);
        List<?> rules = (List<?>) ((Map<?, ?>) policies.get(0).get("spec")).get("ingress");
        assertThat(rules)
                .hasSize(2)
                .allSatisfy(
                        rule -> assertThat(((Map<?, ?>) rule).get("from"))
                                .as("an empty list would admit all sources")
                                .hasToString(
                                        "[{podSelector={matchLabels={app.kubernetes.io/name=daybook, app.kubernetes.io/instance=try}}}]"));
    }

    /** Renders the Helm chart for plaintext and an external ZooKeeper, with the overrides in {@code more}. */
    private static List<Map<?, ?>> chart(String... more) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                Programs.fetched("helm", "kubernetes-helm"),
                "template",
                "try",
                DEPLOY.resolve("helm/daybook").toString(),
                "--set",
                "unsafePlaintext=true,tools.enabled=false,metadata=" + URI));
        command.addAll(List.of(more));
        Process helm = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        List<Map<?, ?>> resources = new ArrayList<>();
        new Yaml()
                .loadAll(new InputStreamReader(helm.getInputStream(), StandardCharsets.UTF_8))
                .forEach(each -> resources.add((Map<?, ?>) each));
        assertThat(helm.waitFor()).isZero();
        return resources;
    }

    @Test
    void allSourceFilesOfTheArchiveExist() throws Exception {
        NodeList included = DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(Path.of("../dist/src/packages/archive.xml").toFile())
                .getElementsByTagName("*");
        int found = 0;
        String directory = "";
        for (int i = 0; i < included.getLength(); i++) {
            String text = included.item(i).getTextContent().replace("${project.basedir}/", "");
            switch (included.item(i).getNodeName()) {
                case "directory" -> directory = text;
                case "include" -> {
                    assertThat(Path.of(directory, text.replace("/**", ""))).exists();
                    found++;
                }
                default -> {}
            }
        }
        assertThat(found).isPositive();
    }
}
