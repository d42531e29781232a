package io.daybook.cli;

import io.daybook.cli.support.ExitCode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Mistakes with boolean options and with the position of {@code -o}. None of these commands connects to a cluster. */
class ArgumentErrorsTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            stream delete s --yes false           | --yes takes no value
            stream delete --dry-run true s        | --dry-run takes no value
            stream config s --retention-unread no | --retention-unread takes true or false
            stream config s --retention-unread=no | is not true or false
            stream seal s --dry-run=              | --dry-run= has an empty value
            cluster repair --off=false            | --off is one of several alternatives
            bookie gc b1 --resume=false           | --resume is one of several alternatives
            -o json                               | needs a format and a command
            stream -o list                        | needs a format and a command
            -o json strem list                    | did you mean stream
            -o yaml stream list                   | is not one of text, json
            -o json stream list -o text           | only once
            stream list -o                        | --output
            """)
    void explainsTheMistake(String words, String message) {
        CommandOutcome.daybook(words.split(" ")).assertFailed(ExitCode.USAGE, message);
    }
}
