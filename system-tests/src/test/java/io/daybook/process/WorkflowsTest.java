package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.process.LauncherTest.ScriptResult;
import io.daybook.suite.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the GitHub workflows. */
final class WorkflowsTest {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

    @Test
    @Tag("deploy")
    void actionlintAcceptsTheWorkflows(@TempDir Path directory) throws Exception {
        String actionlint = Programs.fetched("actionlint", "actionlint");
        String shellcheck = Programs.fetched("shellcheck", "shellcheck");

        ScriptResult ran = LauncherTest.run(
                directory,
                "cd '%s' && '%s' -shellcheck '%s' .github/workflows/*".formatted(ROOT, actionlint, shellcheck));

        assertThat(ran.code()).as(ran.output() + ran.errors()).isZero();
    }

    @Test
    void aReleaseRunsEveryFunctionalSuite() throws IOException {
        Matcher suites = Pattern.compile("functional=\\((.+)\\)").matcher(Files.readString(ROOT.resolve(".ci/run")));

        assertThat(suites.find()).isTrue();
        assertThat(ROOT.resolve(".github/workflows/release.yml"))
                .content()
                .contains("suite: [default, extended, %s]"
                        .formatted(suites.group(1).replace(" ", ", ")));
    }
}
