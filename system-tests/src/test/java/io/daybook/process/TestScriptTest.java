package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.Release;
import io.daybook.process.LauncherTest.ScriptResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs {@code ./daybook test} with the real scripts, parent POM and Maven, in a checkout that has one small module. */
final class TestScriptTest {
    private static final String POM = """
            <project>
              <modelVersion>4.0.0</modelVersion>
              <parent><groupId>io.daybook</groupId><artifactId>daybook-parent</artifactId><version>%s</version></parent>
              <artifactId>sample</artifactId>
            </project>
            """;

    private static final String TESTS = """
            import org.junit.jupiter.api.*;

            class SampleTest {
                @Test void passes() {}
                @Test @Tag("extended") void takesLong() {}
                @Test @Tag("process") void fails() { Assertions.fail(); }
                @Test @Tag("interop") void lacksATool() { Assumptions.abort("hammer is not installed"); }
                @Test @Tag("kafka") void crashes() { Runtime.getRuntime().halt(1); }
                @Test @Tag("benchmark") void measures() {}
                @Nested class Inner { @Test @Tag("benchmark") void measures() {} }
                @TestFactory @Tag("interop") DynamicTest generates() {
                    System.out.println("Missing tool: saw");
                    return Assumptions.abort();
                }
                @Test @Tag("soak") void searches() {
                    System.out.printf("Soak: %s s from %s%n", Long.getLong("daybook.soak.seconds"), Long.getLong("daybook.seed"));
                }
            }
            """;

    @TempDir
    private Path checkout;

    @BeforeEach
    void createCheckout() throws IOException {
        LauncherTest.build(checkout);
        for (String file : List.of(".mvn/jvm.config", "dist/test.sh", "dist/find-tests.sh", "dist/test-summary.awk")) {
            Files.copy(Path.of("..", file), checkout.resolve(file));
        }
        Files.writeString(
                checkout.resolve("pom.xml"),
                Files.readString(Path.of("../pom.xml"))
                        .replaceAll("<module>.*</module>", "")
                        .replaceFirst("<modules>", "$0<module>sample</module>"));
        Path sources = Files.createDirectories(checkout.resolve("sample/src/test/java"));
        Files.writeString(sources.resolve("SampleTest.java"), TESTS);
        Files.writeString(checkout.resolve("sample/pom.xml"), POM.formatted(Release.VERSION));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --suite kafak               | unknown suite 'kafak'
            kafka                       | use --suite kafka
            --suite                     | --suite needs a value
            --suit kafka                | unknown option '--suit'
            --suite soak --duration 10  | invalid duration '10'
            --duration 10m              | only to the soak suite
            --seed 010                  | invalid seed '010'
            SimpleTest                  | no test class matches 'SimpleTest'
            SampleTest SimpleTest       | no test class matches 'SimpleTest'
            SampleTest#passes+pases     | no test of SampleTest matches 'pases'
            SampleTest "#pases"         | no test matches 'pases'
            SampleTest#                 | a method name is missing
            --all SampleTest            | only one suite
            """)
    void rejectsBadArgumentsBeforeItBuilds(String arguments, String problem) throws Exception {
        ScriptResult ran = test(arguments);

        assertThat(ran.errors()).contains(problem).hasLineCount(1);
        assertThat(ran.output()).isEmpty();
        assertThat(ran.code()).isEqualTo(2);
    }

    @Test
    @Tag("cli")
    void runsAllSuitesDespiteFailuresAndReportsEach() throws Exception {
        ScriptResult ran = test("--all --duration 2m");

        assertThat(ran.output())
                .contains("Failed: SampleTest#fails", "The build failed", "No test ran.", "Missing tool: saw")
                .containsPattern("Skipped: SampleTest#lacksATool: .*hammer is not installed")
                .containsPattern("(?s)with --duration 120s --seed (\\d{16}).*Soak: 120 s from \\1")
                .containsSubsequence(
                        "default    passed",
                        "extended   passed",
                        "cli        FAILED",
                        "process    FAILED",
                        "interop    passed",
                        "kafka      FAILED",
                        "deploy     FAILED",
                        "soak       passed",
                        "benchmark  passed");
        assertThat(ran.code()).isEqualTo(1);
    }

    @Test
    @Tag("cli")
    void runsNamedTestsOfAnySuiteUnlessOneIsGiven() throws Exception {
        ScriptResult anySuite = test("'Sam*#passes' SampleTest#measures");
        ScriptResult oneSuite = test("--suite default SampleTest#passes SampleTest#measures");

        assertThat(anySuite.output()).contains("Tests: 3 passed, 0 failed");
        assertThat(anySuite.code()).isZero();
        assertThat(oneSuite.output()).contains("Tests: 1 passed, 0 failed", "No test ran for SampleTest#measures");
        assertThat(oneSuite.code()).isEqualTo(1);
    }

    @Test
    @Tag("cli")
    void failsTheDefaultRunIfASourceIsNotFormatted() throws Exception {
        ScriptResult ran = LauncherTest.run(checkout, "DAYBOOK_MAVEN_OPTS= ./daybook test");

        assertThat(ran.output()).contains("The check of the format failed", "Tests: 1 passed, 0 failed");
        assertThat(ran.code()).isEqualTo(1);
    }

    @ParameterizedTest
    @Tag("cli")
    @CsvSource({
        "-Dtest=SimpleTest, matches 'SimpleTest'",
        "-N -Dtest=SampleTest, selected modules",
        "-Dsuite=kafak, kafak",
        "-Dgroups=kafka, kafka selects tests that the default run excludes",
        "-Dgroups='!(soak) & (kafka)', the default run excludes",
        "-Dgroups='long & !benchmark', the default run excludes",
        "-Dlong -Dgroups=kafak, kafak names an unknown suite"
    })
    void mavenFailsIfANameSelectsNothing(String options, String problem) throws Exception {
        ScriptResult ran = LauncherTest.run(checkout, "mvn -B -q -Dquick %s test 2>&1".formatted(options));

        assertThat(ran.output()).contains(problem);
        assertThat(ran.code()).isEqualTo(1);
    }

    @ParameterizedTest
    @Tag("cli")
    @CsvSource({
        "long & !benchmark, searches, 1",
        "long, searches, 1",
        "external, searches, 0",
        "external, lacksATool, 1",
        "!external, lacksATool, 0",
        "!kafka, passes, 1"
    })
    void mavenSelectsSuitesByTagExpressionOrAlias(String groups, String method, int tests) throws Exception {
        ScriptResult ran = LauncherTest.run(
                checkout, "mvn -B -Dquick -Dlong '-Dgroups=%s' -Dtest=SampleTest#%s test".formatted(groups, method));

        assertThat(ran.output()).contains("Tests run: %d, Failures: 0, Errors: 0".formatted(tests));
        assertThat(ran.code()).isZero();
    }

    private ScriptResult test(String arguments) throws IOException, InterruptedException {
        return LauncherTest.run(checkout, "DAYBOOK_MAVEN_OPTS=-Dquick ./daybook test " + arguments);
    }
}
