package io.daybook.packaging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.daybook.suite.TestPorts;
import java.net.InetSocketAddress;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses an archive in S3 from the shaded direct client. */
class ArchiveClassPathTest {
    @TempDir
    Path directory;

    @Test
    void theClientAloneNamesTheMissingArtifact() {
        assertThatThrownBy(() -> list(List.of(), TestPorts.reserve()))
                .hasMessageContaining("io.daybook:daybook-archive-s3");
    }

    @Test
    @Tag("interop")
    void theS3StoreWorksBesideTheClient() throws Exception {
        HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.createContext("/", exchange -> {
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody()
                    .write("<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>"
                            .getBytes(StandardCharsets.UTF_8));
            exchange.close();
        });
        server.start();
        try {
            List<Path> jars = new ArrayList<>(Jars.s3Store());
            jars.addAll(Jars.netty42());
            assertThat(list(jars, server.getAddress().getPort())).isEmpty();
        } finally {
            server.stop(0);
        }
    }

    @SuppressWarnings("unchecked")
    private List<String> list(List<Path> moreJars, int port) throws Exception {
        Path keys =
                Files.writeString(directory.resolve("keys"), "aws_access_key_id=dummy\naws_secret_access_key=dummy");
        List<Path> jars = new ArrayList<>(List.of(Jars.of(ArchiveApplication.class), Jars.DIRECT_CLIENT));
        jars.addAll(Jars.clientDependencies());
        jars.addAll(moreJars);
        List<URL> urls = new ArrayList<>();
        for (Path jar : jars) {
            urls.add(jar.toUri().toURL());
        }
        // The class loader stays open, because the store's threads load classes while they shut down.
        ClassLoader loader = new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
        Object application = loader.loadClass(ArchiveApplication.class.getName())
                .getConstructor()
                .newInstance();
        return ((Function<String, List<String>>) application)
                .apply("s3://bucket?endpoint=http://127.0.0.1:" + port + " " + keys);
    }
}
