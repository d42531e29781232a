package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.objects.ObjectStores;
import io.daybook.base.seam.ObjectStore;
import io.daybook.base.time.SystemClock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the S3 store against SeaweedFS over HTTPS. */
@Tag("process")
final class SeaweedFsTlsTest {
    @Test
    void storesALargeObjectOnceThePrivateAuthorityIsNamed(@TempDir Path directory) throws Exception {
        byte[] bytes = new byte[32 << 20];
        new Random(1).nextBytes(bytes);
        try (SeaweedFs server = SeaweedFs.startWithTls(directory);
                ThreadLoop loop = ThreadLoop.start("test", SystemClock.INSTANCE)) {
            String complete = Files.readString(server.credentialsFile());
            Path credentials = Files.writeString(directory.resolve("mine"), complete.replaceAll("ca_bundle.*", ""));
            try (ObjectStore store = ObjectStores.INSTALLED.open(server.location("a"), credentials)) {
                assertThatThrownBy(() -> Awaiting.real(store.list("", null, loop)))
                        .hasMessageContainingAll("https://", "is not trusted", "ca_bundle");

                Files.writeString(credentials, complete);
                Awaiting.real(store.put("large", List.of(bytes), loop));

                assertThat(Arrays.mismatch(Awaiting.real(store.get("large", 0, bytes.length, loop)), bytes))
                        .isEqualTo(-1);
                assertThat(store.warnings()).isEmpty();
            }
        }
    }
}
