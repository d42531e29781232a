package io.daybook.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * The exit code and the output, including logs, of a command that ran in this JVM.
 *
 * @param out the raw bytes of standard output
 */
public record CommandOutcome(int code, byte[] out, String err) {

    /** Runs {@code daybook} with the given arguments and empty standard input. */
    public static CommandOutcome daybook(String... words) {
        return daybook(new byte[0], words);
    }

    public static CommandOutcome daybook(byte[] input, String... words) {
        return daybook(new ByteArrayInputStream(input), words);
    }

    public static CommandOutcome daybook(InputStream input, String... words) {
        return daybook(input, new ByteArrayOutputStream(), words);
    }

    /** Runs a command that prints to {@code out}, through which a test can act while the command waits. */
    public static CommandOutcome daybook(InputStream input, ByteArrayOutputStream out, String... words) {
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        PrintStream oldOut = System.out;
        PrintStream oldErr = System.err;
        InputStream oldIn = System.in;
        System.setIn(input);
        System.setOut(new PrintStream(out, true, StandardCharsets.UTF_8));
        System.setErr(new PrintStream(err, true, StandardCharsets.UTF_8));
        try {
            int code = Main.execute(words);
            System.out.flush();
            // Drop warnings about slow calls, which are normal on a machine that runs tests.
            String errors = err.toString(StandardCharsets.UTF_8).replaceAll("(?m)^.* SlowCalls: .*\\R", "");
            return new CommandOutcome(code, out.toByteArray(), errors);
        } finally {
            System.setIn(oldIn);
            System.setOut(oldOut);
            System.setErr(oldErr);
        }
    }

    public String text() {
        return new String(out, StandardCharsets.UTF_8);
    }

    public List<String> lines() {
        return text().lines().toList();
    }

    /** Asserts that the command succeeded and printed at most {@code errLines} lines on standard error. */
    public CommandOutcome assertSucceeded(int errLines) {
        assertThat(code).as(err).isZero();
        assertThat(messages()).hasSizeLessThanOrEqualTo(errLines);
        return this;
    }

    /**
     * Asserts that the command exited with {@code expected}, printed nothing on standard output, and printed one line
     * on standard error that contains all the given texts.
     */
    public CommandOutcome assertFailed(int expected, String... words) {
        assertThat(code).as(err).isEqualTo(expected);
        String message = String.join("\n", messages()).strip();
        assertThat(message).startsWith("daybook: ").hasLineCount(1);
        for (String word : words) {
            assertThat(message).contains(word);
        }
        assertThat(text()).isEmpty();
        return this;
    }

    /**
     * Returns the lines on standard error, without those that depend on timing: progress reports, and the log of
     * embedded bookies and janitors, which share this JVM's standard error.
     */
    private List<String> messages() {
        return err.lines()
                .filter(line -> !line.matches(".*: [\\d,]+ of [\\d,]+ .*/s.*"))
                .filter(line -> !line.matches("\\S+Z \\w+ +\\[b\\d+-.*"))
                .filter(line -> !line.matches("\\S+Z \\w+ +\\[\\S+] Archiver: .*"))
                .toList();
    }

    /** Asserts that every line of standard output is one JSON object, and returns the number of lines. */
    public int jsonLines() throws IOException {
        for (String line : lines()) {
            try (JsonParser json = new JsonFactory().createParser(line)) {
                assertThat(json.nextToken()).as(line).isEqualTo(JsonToken.START_OBJECT);
                json.skipChildren();
                assertThat(json.nextToken()).as(line).isNull();
            }
        }
        return lines().size();
    }
}
