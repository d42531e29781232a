package io.daybook.cli.output;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import org.junit.jupiter.api.Test;

class StandardOutputTest {

    @Test
    void endsCommandQuietlyOnBrokenPipe() {
        assertThatThrownBy(() -> failing("Broken pipe").println("a"))
                .isInstanceOfSatisfying(CommandFailure.class, end -> {
                    assertThat(end.quiet()).isTrue();
                    assertThat(end.exitCode()).isEqualTo(ExitCode.OUTPUT_CLOSED);
                });
    }

    @Test
    void reportsTheCauseOfOtherWriteFailures() {
        assertThatThrownBy(() -> new BufferedOutput(failing("No space left on device")).line(new byte[1 << 20]))
                .isInstanceOfSatisfying(CommandFailure.class, end -> {
                    assertThat(end.quiet()).isFalse();
                    assertThat(end.exitCode()).isEqualTo(ExitCode.FAILED);
                    assertThat(end).hasMessageContaining("No space left on device");
                });
    }

    /**
     * Returns a stream like the one that {@link StandardOutput#install} creates, whose writes fail with {@code reason}.
     */
    private static PrintStream failing(String reason) {
        return new PrintStream(
                new StandardOutput(new OutputStream() {
                    @Override
                    public void write(int b) throws IOException {
                        throw new IOException(reason);
                    }
                }),
                true);
    }
}
