package io.daybook.manual;

import static io.daybook.manual.ManualProblems.require;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.bookie.access.AccessRules;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.commonmark.node.Code;

/** Applies to each code block of a page the check for its kind. A kind without a check is an error. */
final class ExampleCheck {
    private static final Pattern JAVA_SETTING = Pattern.compile("\"(client\\.[a-z.-]+)\",\\s+\"([^\"]*)\"");

    /** A prompt, a command with a long option, an assignment, a Java statement, a section of settings, JSON or XML. */
    private static final Pattern CODE = Pattern.compile(
            "\\$ .*|[\\w./-]+( [\\w-]+)* --[a-z].*|.*[|&;(] *\\S*daybook .*|(export )?[\\w.]+=\\S+|[A-Z_]+=.*|.*\\w\\(.*\\);|(bookie|client|metadata|proxy|zookeeper):|\\{\".*|</\\w+>");

    /** The pages that a test follows from top to bottom. Their blocks need no run-by marker. */
    private static final Map<String, String> EXECUTED_PAGES = Map.of(
            "docs/learn/tutorials/10-kafka-clients.md",
            "KafkaEcosystemTest",
            "docs/migrate/distributedlog.md",
            "DistributedLogMigrationTest",
            "docs/migrate/kafka.md",
            "KafkaMigrationGuide",
            "docs/operate/production.md",
            "ProductionClusterTest");

    private final Path directory;
    private final ConfigurationCheck configuration;
    private final ShellCheck shell;

    private ExampleCheck(Path directory) {
        this.directory = directory;
        this.configuration = new ConfigurationCheck(directory);
        this.shell = new ShellCheck(configuration);
    }

    static List<String> problems(ManualPage page, Path temporaryDirectory) {
        ExampleCheck examples = new ExampleCheck(temporaryDirectory);
        ManualProblems problems = new ManualProblems();
        for (CodeBlock block : page.blocks()) {
            problems.check(page.path() + ":" + block.line(), () -> examples.check(block, isExecuted(page, block)));
        }
        for (Code code : page.nodes(Code.class)) {
            problems.check(
                    page.path() + ":" + ManualPage.line(code), () -> examples.shell.checkInline(code.getLiteral()));
        }
        return problems.messages();
    }

    private void check(CodeBlock block, boolean executed) throws Exception {
        String code = block.code();
        switch (block.kind()) {
            case "sh" -> shell.check(code, executed);
            case "java" -> checkJava(block, executed);
            case "xml" -> JavaCheck.checkMaven(code);
            case "kotlin" -> JavaCheck.checkGradle(code);
            case "yaml", "properties bookkeeper" -> configuration.checkFile(code);
            case "yaml helm" -> configuration.checkHelmValues(code);
            case "properties" -> ConfigurationCheck.checkKafkaProperties(code, executed);
            case "text roles" -> AccessRules.parse(code, "example");
            case "text jvm" ->
                assertThat(Manual.read("deploy/conf/jvm.options").lines())
                        .contains(code.strip().split("\\s+"));
            case "text" -> code.lines().map(String::strip).forEach(this::requireNoCode);
            case "js", "nginx" -> {
                // ExampleSyntaxTest checks all of these, with tools that the default run does not have.
            }
            default -> {
                if (block.kind().startsWith("json ")) {
                    RequestCheck.checkJson(block.kind().substring("json ".length()), code);
                } else {
                    require(
                            executed,
                            "no check for the kind '%s'; see docs/internals/testing.md#the-manual"
                                    .formatted(block.kind()));
                }
            }
        }
    }

    private void checkJava(CodeBlock block, boolean executed) throws IOException {
        String source = block.marker("source").replaceFirst("#.*", "");
        if (source.isEmpty()) {
            JavaCheck.compile(block.code(), directory);
            configuration.checkSettings(JAVA_SETTING
                    .matcher(block.code())
                    .results()
                    .map(setting -> setting.group(1) + "=" + setting.group(2))
                    .toList());
        } else {
            // PageSourcesTest compares the block with its source.
            require(
                    source.matches(".*/src/(main|test)/java/.*") || executed,
                    "Maven does not compile " + source + "; name the test that does in a run-by marker");
        }
    }

    private void requireNoCode(String line) {
        // The name of a program is also an ordinary word, which a diagram or a grammar follows with spaces or a sign.
        boolean command = line.matches("\\S+ [^ =\\d].*") && shell.isProgram(line.substring(0, line.indexOf(' ')));
        require(!command && !CODE.matcher(line).matches(), "a text block must not contain code: " + line);
    }

    /** Returns whether a test runs the block. That test must get it from {@link Manual}, or read the page itself. */
    private static boolean isExecuted(ManualPage page, CodeBlock block) {
        String test = EXECUTED_PAGES.getOrDefault(page.path(), block.marker("run-by"));
        if (test.isEmpty()) {
            return false;
        }
        String source = Manual.read(Manual.find(test + ".java"));
        require(
                source.contains("RunBy(" + test + ".class") || source.contains(page.path() + '"'),
                test + " does not read this example");
        return true;
    }
}
