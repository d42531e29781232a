package io.daybook.s3;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.objects.ObjectStores;
import io.daybook.base.seam.ObjectStore;
import io.daybook.base.seam.ObjectStoreContract;
import io.daybook.base.seam.ObjectStoreException.Kind;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.gaul.s3proxy.S3Proxy;
import org.gaul.s3proxy.auth.AuthenticationType;
import org.gaul.s3proxy.nio2blob.TransientNio2BlobStore;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs against S3Proxy, which verifies signatures and digests. */
final class S3ObjectStoreTest extends ObjectStoreContract {
    private static final String KEYS = "aws_access_key_id = dummy\naws_secret_access_key = hunter2\n";
    private static S3Proxy server;

    private Path credentials;

    @TempDir
    Path directory;

    @BeforeAll
    static void startServer() throws Exception {
        TransientNio2BlobStore blobs = new TransientNio2BlobStore();
        blobs.createContainer("bucket");
        server = S3Proxy.builder()
                .blobStore(blobs)
                .endpoint(URI.create("http://127.0.0.1:0"))
                .awsAuthentication(AuthenticationType.AWS_V4, "dummy", "hunter2")
                .stopTimeout(0)
                .build();
        server.start();
    }

    @AfterAll
    static void stopServer() throws Exception {
        server.stop();
    }

    @Override
    protected ObjectStore open() throws IOException {
        credentials = Files.writeString(directory.resolve("credentials"), KEYS);
        return open("bucket/" + UUID.randomUUID());
    }

    private ObjectStore open(String path) {
        return ObjectStores.INSTALLED.open(
                "s3://" + path + "?endpoint=http://127.0.0.1:" + server.getPort(), credentials);
    }

    @Override
    protected ObjectStore openMissing() {
        return open("missing");
    }

    @Test
    void followsChangesOfTheCredentialsFile() throws IOException {
        put("a", "x");
        Files.writeString(credentials, KEYS.replace("hunter2", "hunter3"));
        assertAllFail(Kind.DENIED, store);
        Files.delete(credentials);
        assertAllFail(Kind.DENIED, store);
        Files.writeString(
                credentials,
                ("\ufeff[default] # comment\n" + KEYS + "[other]\naws_access_key_id=x").replace("\n", "\r\n"));
        assertThat(get("a", 0, 1)).isEqualTo("x");
    }

    @Test
    void namesAMalformedCredentialsFileButNotItsContent() throws IOException {
        for (String text : List.of(
                "", "dummy:hunter2", "hunter2=", KEYS.replace("hunter2", "'hunter2'"), KEYS + "role_arn=hunter2")) {
            Files.writeString(credentials, text);
            assertThat(assertFails(Kind.DENIED, store.delete("a", loop())))
                    .hasMessageContaining(credentials.toString())
                    .hasMessageNotContaining("hunter2");
        }
    }
}
