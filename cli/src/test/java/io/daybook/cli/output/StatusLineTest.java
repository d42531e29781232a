package io.daybook.cli.output;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class StatusLineTest {
    private final ByteArrayOutputStream written = new ByteArrayOutputStream();
    private final PrintStream terminal = new PrintStream(written, true, UTF_8);
    private final PrintStream oldOut = System.out;
    private final PrintStream oldErr = System.err;

    @BeforeEach
    void connectTerminal() {
        System.setOut(terminal);
        System.setErr(terminal);
    }

    @AfterEach
    void restoreOutput() {
        System.setOut(oldOut);
        System.setErr(oldErr);
    }

    @Test
    void keepsTheBarBelowOtherOutput() {
        try (StatusLine line = StatusLine.open(80, true)) {
            line.accept("10%");
            System.err.println("a warning");
            System.out.print("half of");
            line.accept("20%");
            System.out.println(" a result");
        }

        assertThat(screen()).containsExactly("a warning", "half of a result", "20%", "");
        assertThat(System.err).isSameAs(terminal);
        assertThat(System.out).isSameAs(terminal);
    }

    @Test
    void fitsTheBarIntoTheTerminalAndErasesItAtTheEnd() {
        try (StatusLine line = StatusLine.open(5, false)) {
            line.accept("123456789");
            assertThat(screen()).containsExactly("1234");
        }

        assertThat(screen()).containsExactly("");
    }

    private List<String> screen() {
        return List.of(
                written.toString(UTF_8).replaceAll("[^\n]*\r\033\\[K", "").split("\n", -1));
    }
}
