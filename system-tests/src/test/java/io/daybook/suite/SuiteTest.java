package io.daybook.suite;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.ArchConfiguration;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Applies {@link SuiteRules} to the test classes of all modules. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class SuiteTest {
    private static final Path MODULE = Path.of("").toAbsolutePath();

    /** Classes that break the rules on purpose, and generated ones. */
    private static final List<String> EXEMPT = List.of(
            "io.daybook.suite.SuiteRulesTest$",
            "io.daybook.suite.MisnamedSample",
            "io.daybook.testkit.DaybookTestTest$Failing",
            "io.daybook.benchmarks.micro.jmh_generated.");

    /** Code that may read the clock in the default run. None of it asserts an upper bound on a duration. */
    private static final List<String> MAY_READ_THE_CLOCK = List.of(
            // Tests the clock itself.
            "io.daybook.base.time.SystemClockTest.",
            // Delays traffic on request.
            "io.daybook.relay.BookieRelay.",
            // Dates tokens and their revocation.
            "io.daybook.proxy.kafka.server.SecuredPort.token(",
            "io.daybook.proxy.kafka.server.ConnectionAccessTest.deniesOnlyTheTopic",
            // Checks that an injected delay has passed.
            "io.daybook.testkit.DaybookTestTest.timed(");

    private SuiteRules rules = new SuiteRules(List.of());

    @BeforeAll
    void importTheTestsOfAllModules() throws IOException, URISyntaxException {
        Path ownClasses = MODULE.relativize(Path.of(
                getClass().getProtectionDomain().getCodeSource().getLocation().toURI()));
        List<Path> directories;
        try (Stream<Path> modules = Files.walk(MODULE.getParent(), 2)) {
            directories = modules.filter(module -> Files.isDirectory(module.resolve("src/test/java")))
                    .map(module -> module.resolve(ownClasses))
                    .toList();
        }
        assertThat(directories).as("the compiled tests of each module").allMatch(Files::isDirectory);
        JavaClasses imported = ArchConfiguration.withThreadLocalScope(configuration -> {
            // The rules need only the names of other classes.
            configuration.setResolveMissingDependenciesFromClassPath(false);
            return new ClassFileImporter().importPaths(directories);
        });
        assertThat(imported.stream().map(JavaClass::getSimpleName))
                .contains("SuiteTest", "PromiseTest", "KafkaPermissionsTest");
        rules = new SuiteRules(imported.stream()
                .filter(type -> EXEMPT.stream().noneMatch(type.getName()::startsWith))
                .toList());
    }

    @Test
    void everyTestRuns() {
        assertThat(rules.testsThatNeverRun()).isEmpty();
        assertThat(rules.methodsThatNeverRun()).isEmpty();
    }

    @Test
    void everyTagTakesEffect() {
        assertThat(rules.ignoredTags()).isEmpty();
        assertThat(rules.unknownTags()).isEmpty();
    }

    @Test
    void everyTestIsInOneSuite() {
        assertThat(rules.testsInSeveralSuites()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "pom.xml, <tests.excluded>(.*)</",
        "pom.xml, <tests.suites>(.*)</",
        "dist/test.sh, all_suites=\"default (.*)\""
    })
    void theBuildKnowsExactlyTheseSuites(String file, String list) throws IOException {
        Matcher suites = Pattern.compile(list).matcher(Files.readString(MODULE.resolveSibling(file)));

        assertThat(suites.find()).isTrue();
        assertThat(suites.group(1).split("\\W", -1)).containsExactlyInAnyOrderElementsOf(SuiteRules.TAGS);
    }

    @Test
    void noTestSleeps() {
        assertThat(rules.sleeps()).isEmpty();
    }

    @Test
    void theDefaultRunDoesNotDependOnTheMachine() {
        assertThat(rules.machineDependenciesOfTheDefaultRun())
                .filteredOn(violation -> MAY_READ_THE_CLOCK.stream().noneMatch(code -> violation.contains("<" + code)))
                .isEmpty();
    }
}
