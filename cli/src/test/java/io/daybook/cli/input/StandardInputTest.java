package io.daybook.cli.input;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.util.List;
import org.junit.jupiter.api.Test;

class StandardInputTest {

    @Test
    void reportsAClosedOrUnreadableInput() {
        assertThatThrownBy(() -> failing("Bad file descriptor").read())
                .isInstanceOfSatisfying(CommandFailure.class, end -> {
                    assertThat(end.exitCode()).isEqualTo(ExitCode.USAGE);
                    assertThat(end).hasMessageContaining("standard input is closed");
                });
        assertThatThrownBy(() -> failing("Is a directory").read()).isInstanceOfSatisfying(CommandFailure.class, end -> {
            assertThat(end.exitCode()).isEqualTo(ExitCode.FAILED);
            assertThat(end).hasMessageContaining("Is a directory");
        });
    }

    @Test
    void rejectsUtf16AndUtf32() {
        for (String charset : List.of("UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE")) {
            byte[] text = "\ufeffone\ntwo\n".getBytes(Charset.forName(charset));
            assertThatThrownBy(() -> new StandardInput(new ByteArrayInputStream(text)).readAllBytes())
                    .as(charset)
                    .hasMessageContaining("iconv");
        }
    }

    @Test
    void leavesAllOtherBytesAsTheyAre() throws IOException {
        for (byte[] bytes : List.of(new byte[0], new byte[] {-1, -2}, new byte[] {-1, -2, -3, -4, 0})) {
            assertThat(new StandardInput(new ByteArrayInputStream(bytes)).readAllBytes())
                    .isEqualTo(bytes);
        }
    }

    private static StandardInput failing(String reason) {
        return new StandardInput(new InputStream() {
            @Override
            public int read() throws IOException {
                throw new IOException(reason);
            }
        });
    }
}
