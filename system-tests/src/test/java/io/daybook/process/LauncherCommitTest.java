package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.Release;
import io.daybook.process.LauncherTest.ScriptResult;
import io.daybook.suite.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the launcher identifies the commit, in a fake checkout with a Git repository. */
@Tag("cli")
final class LauncherCommitTest {
    // The fake java prints the commit that it is given, with HEAD for the current one. The fake mvn builds nothing.
    private static final String SETUP = """
            set -e
            unset $(git rev-parse --local-env-vars)
            export GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_NOSYSTEM=1
            top=$PWD
            mkdir -p jdk/bin && echo 'JAVA_VERSION="25.0.1"' >jdk/release && touch jdk/bin/javac
            printf '#!/bin/sh\\necho "$@"\\n' >jdk/bin/java
            printf '#!/bin/sh\\necho Apache Maven 3.10.0; mkdir -p dist/target/quick/stage/lib\\n' >jdk/bin/mvn
            chmod +x jdk/bin/*
            commit() {
                git add -A && git -c user.name=test -c user.email= commit -q --allow-empty -m change
                head=$(git rev-parse HEAD | cut -c1-12)
            }
            show() {
                JAVA_HOME=$top/jdk PATH=$top/jdk/bin:$PATH "$1/daybook" dev |
                    sed -e "s/$head/HEAD/" | sed -e 's/.*-Ddaybook.commit=\\([^ ]*\\).*/\\1/' -e t -e 's/.*/unknown/'
            }
            cd checkout && git init -q && commit
            """;

    @TempDir
    private Path directory;

    @BeforeEach
    void build() throws IOException {
        Programs.require(Programs.installed("git") != null, "git is not installed");
        Path checkout = directory.resolve("checkout");
        LauncherTest.build(checkout);
        for (String file : List.of(".gitattributes", ".gitignore")) {
            Files.copy(Path.of("..", file), checkout.resolve(file));
        }
        // Not copied, because it is already filled in if these tests run in exported sources.
        Files.writeString(checkout.resolve("dist/archived-commit"), "$Format:%H %ct$\n");
    }

    @Test
    void printsTheCommitAfterTheVersion() throws Exception {
        assertThat(run("./daybook --version | sed s/$head/HEAD/"))
                .containsExactly("daybook " + Release.VERSION + "+HEAD");
    }

    @Test
    void followsNewCommitsWithoutABuild() throws Exception {
        assertThat(run("show .; commit; show .; cat dist/target/app/stamp")).containsExactly("HEAD", "HEAD", "lib.1");
    }

    @Test
    void marksChangedAndNewSourcesButNotADataDirectory() throws Exception {
        assertThat(run("""
                mkdir 'my data' && touch 'my data/file' notes && show .
                touch dist/new && show .
                commit && show .
                echo changed >pom.xml && show .
                """)).containsExactly("HEAD", "HEAD.modified", "HEAD", "HEAD.modified");
    }

    @Test
    void identifiesAWorktreeByItsOwnCommit() throws Exception {
        assertThat(
                        run(
                                "git worktree add -q ../other && cd ../other && commit && export GIT_DIR=$top/checkout/.git && show ."))
                .containsExactly("HEAD");
    }

    @Test
    void identifiesExportedSources() throws Exception {
        assertThat(run("""
                git archive --prefix=exported/ HEAD | tar -x -C .. && cd ../exported && show .
                touch -r pom.xml -d '1 second' pom.xml && show .
                """)).containsExactly("HEAD", "HEAD.modified");
    }

    @Test
    void ignoresAnEnclosingRepository() throws Exception {
        assertThat(run("mv .git .. && show .")).containsExactly("unknown");
    }

    @Test
    void reportsTheCommitOfTheBuildIfGitFails() throws Exception {
        assertThat(run("""
                rm dist/target/app/stamp && show .
                echo 'exit 127' >../jdk/bin/git && chmod +x ../jdk/bin/git && show .
                """)).containsExactly("HEAD", "HEAD");
    }

    @Test
    void reportsTheCommitOfTheBuildIfItCannotRebuild() throws Exception {
        assertThat(run("""
                echo earlier >dist/target/app/lib.1/commit && touch -d 2001-01-01 dist/target/app/stamp
                echo changed >pom.xml && commit && rm ../jdk/bin/javac && show .
                """)).containsExactly("earlier");
    }

    private List<String> run(String script) throws Exception {
        ScriptResult ran = LauncherTest.run(directory, SETUP + script);
        assertThat(ran.code()).as(ran.errors()).isZero();
        return ran.output().lines().toList();
    }
}
