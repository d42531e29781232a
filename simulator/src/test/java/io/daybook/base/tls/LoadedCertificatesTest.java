package io.daybook.base.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import io.daybook.base.metrics.Metrics;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LoadedCertificatesTest {
    @TempDir
    private Path directory;

    /** Returns the expiry times of this test's files by kind. Other tests may have loaded files too. */
    private Map<String, Long> expiries() {
        Metrics snapshot = new Metrics();
        LoadedCertificates.addTo(snapshot);
        return snapshot.series().stream()
                .filter(series -> Path.of(series.tags().get(1)).startsWith(directory))
                .collect(Collectors.toMap(series -> series.tags().get(3), Metrics.Series::value));
    }

    @Test
    void followsTheCertificatesThatAreInUse() throws Exception {
        TestAuthority authority = new TestAuthority(directory, "authority");
        Instant soon = Instant.now().plus(Duration.ofHours(1));
        Instant later = soon.plus(Duration.ofHours(1));
        Path file = authority.issue("bookie/b1", certificate -> certificate.notAfter(soon));
        TlsConfig config = TlsConfig.of(file, authority.file());
        long authorityExpiry = authority.bundle().getCertificate().getNotAfter().getTime() / 1_000;

        try (TlsContexts first = TlsContexts.open(config, "first");
                TlsContexts second = TlsContexts.open(config, "second")) {
            assertThat(expiries())
                    .containsOnly(entry("certificate", soon.getEpochSecond()), entry("authority", authorityExpiry));

            Path renewed = authority.issue("bookie/b2", certificate -> certificate.notAfter(later));
            Files.move(renewed, file, StandardCopyOption.ATOMIC_MOVE);
            for (TlsContexts each : new TlsContexts[] {first, second}) {
                CompletableFuture.runAsync(each::reload, each.executor()).join();
            }

            assertThat(expiries()).containsEntry("certificate", later.getEpochSecond());
        }
        assertThat(expiries()).isEmpty();
    }
}
