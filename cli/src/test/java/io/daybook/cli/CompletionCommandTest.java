package io.daybook.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.suite.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the completion scripts in their shells. In a line, the underscore marks the cursor. */
@SuppressWarnings("NullAway.Init") // JUnit sets them
class CompletionCommandTest {
    @TempDir
    private static Path directory;

    @BeforeAll
    static void writeTheBashScript() throws IOException {
        writeScript("bash");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            str_                              | stream
            stream de_                        | describe defaults delete
            stream force-close s --dry_       | --dry-run
            stream cursor l_                  | list ls
            stream ls --pre_                  | --prefix
            stream read list --fo_            | --follow --format
            stream read s --format j_         | json
            stream read s --format = nd_      | ndjson
            stream read s --count _           |
            -o _                              | text json
            -o json stream -o json ta_        | tail
            help stream tr_                   | truncate
            completion _                      | bash zsh fish
            config check _                    | FILES
            stream list --config _            | FILES
            """)
    void completesInBash(String line, String expected) throws Exception {
        List<String> candidates = run("bash", "-uc", """
                source daybook.bash
                compopt() { echo FILES; }
                COMP_WORDS=(daybook $0)
                COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
                COMP_WORDS[COMP_CWORD]=${COMP_WORDS[COMP_CWORD]%_}
                _daybook
                for word in ${COMPREPLY[@]+"${COMPREPLY[@]}"}; do echo "$word"; done
                """, line);

        assertThat(candidates).containsExactlyInAnyOrder(expected == null ? new String[0] : expected.split(" "));
    }

    @Test
    @Tag("interop")
    void completesInFish() throws Exception {
        writeScript("fish");

        List<String> candidates = run(Programs.fetched("fish", "fish"), "--no-config", "-c", """
                function daybook; end
                source daybook.fish
                complete -C 'daybook -o json stream ta'
                complete -C 'daybook stream ls --output j'
                """);

        assertThat(candidates).extracting(line -> line.split("\t")[0]).containsSubsequence("tail", "json");
    }

    @Test
    @Tag("interop")
    void completesInZsh() throws Exception {
        writeScript("zsh");

        // Outside the line editor, the completion system cannot run, so print what the script passes to it.
        List<String> candidates = run(Programs.fetched("zsh", "zsh"), "-fc", """
                compdef() {}
                _describe() { print -l -- "${(@P)2}"; }
                source ./daybook.zsh
                words=(daybook -o json stream cursor '') CURRENT=6 PREFIX=
                _daybook
                """);

        assertThat(candidates).extracting(line -> line.split(":")[0]).contains("list", "ls", "set", "delete");
    }

    private static void writeScript(String shell) throws IOException {
        Files.write(
                directory.resolve("daybook." + shell),
                CommandOutcome.daybook("completion", shell).assertSucceeded(0).out());
    }

    private static List<String> run(String... command) throws IOException, InterruptedException {
        Process shell = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        shell.getOutputStream().close();
        String output = new String(shell.getInputStream().readAllBytes(), UTF_8);
        assertThat(shell.waitFor()).as(output).isZero();
        return output.lines().toList();
    }
}
