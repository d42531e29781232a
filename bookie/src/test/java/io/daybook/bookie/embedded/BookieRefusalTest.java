package io.daybook.bookie.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.base.seam.JvmHost;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.bookie.server.BookieProcess;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.MetadataUri;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the error messages of a bookie that refuses to start, and that it releases all its resources. */
final class BookieRefusalTest {
    @TempDir
    static Path shared;

    @TempDir
    Path directory;

    private static EmbeddedBookies cluster;

    @BeforeAll
    static void start() {
        cluster = EmbeddedBookies.start(EmbeddedBookies.Options.of(1).in(shared));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void refusesAPortThatIsInUse() {
        int port = cluster.address(0).port();

        assertThatThrownBy(() -> start(directory.resolve("b"), cluster.uri(), port))
                .hasCauseInstanceOf(BookieException.Refused.class)
                .hasMessageContaining("127.0.0.1:" + port);
        assertThat(directory.resolve("b")).doesNotExist();
    }

    @Test
    void refusesADirectoryThatAnotherBookieUses() {
        assertThatThrownBy(() -> start(shared.resolve("bookie-0"), cluster.uri(), 0))
                .hasCauseInstanceOf(BookieException.Refused.class)
                .hasMessageContaining("in use by another bookie");
    }

    @Test
    void refusesTheDirectoriesOfAnotherBookie() throws Exception {
        BookieProcess first = start(directory.resolve("b"), cluster.uri(), 0);
        first.stop().get(30, TimeUnit.SECONDS);
        BookieConfig other = config(directory.resolve("b"), cluster.uri(), 0).withId(new BookieId("other"));

        assertThatThrownBy(() -> begin(other).get(60, TimeUnit.SECONDS))
                .hasCauseInstanceOf(BookieException.Refused.class)
                .hasMessageContaining(first.id().toString());
        // This start uses another port.
        BookieProcess again = start(directory.resolve("b"), cluster.uri(), 0);
        again.stop().get(30, TimeUnit.SECONDS);
        assertThat(again.id()).isEqualTo(first.id());
    }

    @Test
    void refusesADiskThatCannotBeWritten() throws IOException {
        Path file = Files.writeString(directory.resolve("file"), "not a directory");

        assertThatThrownBy(() -> start(file, cluster.uri(), 0))
                .hasCauseInstanceOf(BookieException.Refused.class)
                .hasMessageContaining("cannot be used");
    }

    @Test
    void refusesAnUninitializedCluster() {
        MetadataUri elsewhere = MetadataUri.parse(cluster.uri().toString().replace("/ledgers", "/elsewhere"));

        assertThatThrownBy(() -> start(directory.resolve("b"), elsewhere, 0))
                .hasCauseInstanceOf(BookieException.Refused.class)
                .hasMessageContaining("cluster init");
        assertThat(directory.resolve("b")).doesNotExist();
    }

    @Test
    void reportsAnUnreachableMetadataStore() {
        MetadataUri nowhere = MetadataUri.parse("zk+hierarchical://127.0.0.1:1/ledgers");
        BookieConfig config = config(directory.resolve("b"), nowhere, 0);

        assertThatThrownBy(() -> begin(config).get(60, TimeUnit.SECONDS))
                .hasCauseInstanceOf(BookieException.Refused.class)
                .hasMessageContaining("127.0.0.1:1");
        assertThat(directory.resolve("b")).doesNotExist();
    }

    @Test
    void refusesMoreMemoryThanTheJvmAllows() {
        BookieConfig config = config(directory.resolve("b"), cluster.uri(), 0).withMemory(DataSize.gibibytes(100_000));

        assertThatThrownBy(() -> begin(config).get(60, TimeUnit.SECONDS))
                .hasCauseInstanceOf(BookieException.Refused.class)
                .hasMessageContaining("MaxDirectMemorySize");
    }

    private static BookieProcess start(Path where, MetadataUri uri, int port) throws Exception {
        return begin(config(where, uri, port)).get(60, TimeUnit.SECONDS);
    }

    private static BookieConfig config(Path where, MetadataUri uri, int port) {
        return BookieConfig.in(where, uri, port)
                .withMemory(DataSize.mebibytes(32))
                .withSessionTimeout(Duration.ofSeconds(2));
    }

    private static CompletableFuture<BookieProcess> begin(BookieConfig config) {
        return BookieProcess.start(config, JvmHost.calling(new SecureEntropy(), status -> {}), "refused");
    }
}
