package io.daybook.proxy.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ResponseBodyTest {

    @ParameterizedTest
    @CsvSource({"0, 0", "0, 5", "700, 300", "100, 300000", "1000000, 70000", "131072, 131072"})
    void keepsItsBytesWhateverTheEstimate(long estimate, int size) {
        Random random = new Random(size);
        byte[] content = new byte[size];
        random.nextBytes(content);
        ResponseBody written = new ResponseBody(estimate);
        for (int done = 0; done < size; ) {
            written.write(content[done++]);
            int count = Math.min(size - done, random.nextInt(9_000));
            written.write(content, done, count);
            done += count;
        }

        for (ResponseBody body : new ResponseBody[] {written, ResponseBody.of(content)}) {
            ByteArrayOutputStream sent = new ByteArrayOutputStream();
            body.slices().forEach(slice -> sent.writeBytes(slice.array()));
            assertThat(sent.toByteArray()).isEqualTo(content);
            assertThat(body.size()).isEqualTo(size);
            assertThat(body.slices()).allMatch(slice -> slice.length() > 0 && slice.length() <= 64 << 10);
        }
    }
}
