package io.daybook.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class DemoRecordsTest {

    @Test
    void usesTheLinesOfStandardInput() throws IOException {
        DemoRecords records =
                DemoRecords.find(null, new ByteArrayInputStream("one\ntwo\n".getBytes(StandardCharsets.UTF_8)));

        assertThat(records.lines()).containsExactly(new byte[] {'o', 'n', 'e'}, new byte[] {'t', 'w', 'o'});
    }

    @Test
    void doesNotBlockOnAnIdleInput() throws IOException {
        InputStream terminal = new InputStream() {
            @Override
            public int read() {
                throw new AssertionError("this read would block until the user types");
            }
        };

        assertThat(DemoRecords.find(null, terminal).source()).isEqualTo("a generated text");
    }
}
