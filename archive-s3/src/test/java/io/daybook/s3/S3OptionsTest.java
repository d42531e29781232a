package io.daybook.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.Headers;
import io.daybook.base.exec.Awaiting;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.seam.ObjectStore;
import io.daybook.base.time.SystemClock;
import io.daybook.s3.StubProxy.Behavior;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Uses the options of locations, credentials files and the environment with an HTTPS server that has a private CA. */
final class S3OptionsTest {
    private static final String KEYS = "aws_access_key_id = dummy\naws_secret_access_key = dummy\n";

    private final ThreadLoop loop = ThreadLoop.start("s3-test", SystemClock.INSTANCE);
    private final Map<String, String> environment = new HashMap<>();
    private final List<ObjectStore> stores = new ArrayList<>();
    private Duration timeout = Duration.ofMinutes(1);
    private X509Bundle authority;
    private StubServer server;
    private StubProxy proxy;
    private Path credentials;
    private Path bundle;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        authority = StubServer.newAuthority("company");
        server = StubServer.withTls(authority);
        proxy = new StubProxy(server.port());
        bundle = Files.writeString(directory.resolve("ca.pem"), authority.getCertificatePEM());
        credentials = Files.writeString(directory.resolve("credentials"), KEYS + "ca_bundle = ca.pem");
    }

    @AfterEach
    void stop() throws IOException {
        stores.forEach(ObjectStore::close);
        proxy.close();
        server.close();
        loop.close();
    }

    // ---- the bucket

    @Test
    void namesTheBucketInThePathOrInTheHost() throws IOException {
        try (StubServer plain = StubServer.plaintext()) {
            String endpoint = "http://store.test:" + plain.port();
            put(openAt(endpoint));
            put(openAt(endpoint + "&addressing=virtual"));

            assertThat(plain.requests)
                    .extracting(request -> request.headers().getFirst("Host") + request.path())
                    .containsExactly(
                            "store.test:" + plain.port() + "/bucket/p/a", "bucket.store.test:" + plain.port() + "/p/a");
        }
    }

    @Test
    void sendsSignedEncryptionHeadersOnlyWithPuts() {
        put(open(""));
        ObjectStore store = open("&sse=aws:kms&sse-kms-key-id=alias/logs");
        put(store);
        Awaiting.real(store.delete("a", loop));

        assertThat(server.requests)
                .extracting(request -> request.headers().getFirst("x-amz-server-side-encryption"))
                .containsExactly(null, "aws:kms", null);
        Headers put = server.requests.get(1).headers();
        assertThat(put.getFirst("x-amz-server-side-encryption-aws-kms-key-id")).isEqualTo("alias/logs");
        assertThat(put.getFirst("Authorization")).contains("x-amz-server-side-encryption-aws-kms-key-id");
    }

    @ParameterizedTest
    @CsvSource({
        "'', x-amz-version-id, 3sL4kqtJ, NoncurrentVersionExpiration",
        "'', x-amz-version-id, null,",
        "&sse=AES256, x-amz-server-side-encryption, AES256,",
        "&sse=AES256, x-other, x, does not confirm sse=AES256"
    })
    void warnsAboutVersioningAndIgnoredEncryption(String parameters, String header, String value, String warning) {
        server.handler = exchange -> {
            exchange.getResponseHeaders().add(header, value);
            StubServer.succeed(exchange);
        };
        ObjectStore store = open(parameters);
        put(store);
        put(store);

        assertThat(store.warnings()).hasSize(warning == null ? 0 : 1).allMatch(text -> text.contains(warning));
        assertThat(store.mayLimitPuts()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "403, AccessDenied, kms:GenerateDataKey",
        "403, AccessDenied, sse=",
        "400, KMS.DisabledException, the KMS key",
        "403, SecondLevelDomainForbidden, addressing=virtual",
        "413, '', size limit"
    })
    void namesTheRemedyForARefusedPut(int status, String code, String remedy) {
        server.handler = exchange -> StubServer.respond(exchange, status, "<Error><Code>" + code + "</Code></Error>");
        assertPutFails(open(""), remedy);
    }

    // ---- certificates

    @Test
    void trustsAPrivateAuthorityOnlyIfItIsNamed() throws IOException {
        Files.writeString(credentials, KEYS);
        assertPutFails(open(""), "is not trusted", "ca_bundle");

        environment.put("AWS_CA_BUNDLE", bundle.toString());
        put(open(""));
    }

    @Test
    void stillVerifiesTheHostName() {
        assertPutFails(openAt("https://localhost:" + server.port()), "localhost found");
        assertThat(server.requests).isEmpty();
    }

    @Test
    void followsChangesOfTheBundle() throws Exception {
        String other = StubServer.newAuthority("other").getCertificatePEM();
        ObjectStore store = open("");
        Files.delete(bundle);
        assertPutFails(store, "is not trusted", "ca_bundle");
        Files.writeString(bundle, "not a certificate");
        assertPutFails(store, "is not trusted");
        Files.writeString(bundle, other);
        assertPutFails(store, "is not trusted");

        Files.writeString(bundle, other + authority.getCertificatePEM());
        put(store);
    }

    @Test
    void aMissingBundleOfTheEnvironmentDoesNotFailRequests() {
        environment.put("AWS_CA_BUNDLE", bundle + ".missing");
        put(open(""));
    }

    @Test
    void aMissingBundleOfTheCredentialsFileDoesNotFailRequests() throws IOException {
        environment.put("AWS_CA_BUNDLE", bundle.toString());
        Files.writeString(credentials, KEYS + "ca_bundle = missing.pem");
        put(open(""));
    }

    @Test
    void bundlesAddToTheAuthoritiesOfTheJvm() throws IOException {
        S3Trust defaults = new S3Trust(null);
        defaults.refresh(null);
        S3Trust trust = new S3Trust(bundle);
        trust.refresh(null);

        assertThat(trust.getAcceptedIssuers())
                .containsAll(List.of(defaults.getAcceptedIssuers()))
                .contains(authority.getCertificate());
    }

    // ---- web proxies

    @Test
    void tunnelsThroughTheProxyAndNamesItInFailures() throws IOException {
        environment.put("HTTPS_PROXY", "http://alice:hunter2%21@" + proxy.address());
        ObjectStore store = open("");
        put(store);
        assertThat(proxy.requests)
                .isNotEmpty()
                .allSatisfy(request -> assertThat(request)
                        .startsWith("CONNECT store.test:" + server.port())
                        .contains(Base64.getEncoder().encodeToString("alice:hunter2!".getBytes(UTF_8))));

        // The store is reachable directly, but a proxy that has worked is not bypassed.
        proxy.behavior = Behavior.REFUSE;
        proxy.disconnect();
        assertPutFails(
                store, "through the web proxy %s (HTTPS_PROXY)".formatted(proxy.address()), "refused the tunnel");
    }

    @Test
    void usesTheHttpProxyForHttpsIfThereIsNoOther() {
        environment.put("http_proxy", "http://" + proxy.address());
        put(open(""));
        assertThat(proxy.requests).hasSize(1);
    }

    @Test
    void connectsDirectlyToAnExcludedDomain() {
        environment.putAll(Map.of("HTTP_PROXY", "http://" + proxy.address(), "NO_PROXY", ".svc, .test"));
        put(open(""));
        assertThat(proxy.requests).isEmpty();
    }

    @Test
    void connectsDirectlyIfTheHttpsProxyDoesNotReachTheStore() {
        environment.put("HTTPS_PROXY", proxy.address());
        proxy.behavior = Behavior.REFUSE;
        ObjectStore store = open("");
        put(store);
        assertThat(proxy.requests).isNotEmpty();

        proxy.requests.clear();
        put(store);
        assertThat(proxy.requests).isEmpty();
    }

    @Test
    void connectsDirectlyIfTheBucketDeniesRequestsThroughTheHttpsProxy() throws Exception {
        try (StubServer outside = StubServer.withTls(authority);
                StubProxy toOutside = new StubProxy(outside.port())) {
            outside.handler = exchange -> StubServer.respond(exchange, 403, "<Error><Code>AccessDenied</Code></Error>");
            environment.put("HTTPS_PROXY", toOutside.address());
            put(open(""));
            assertThat(outside.requests).hasSize(1);
        }
    }

    @Test
    void keepsTheHttpsProxyIfBothRoutesGetAnError() throws Exception {
        try (StubServer outside = StubServer.withTls(authority);
                StubProxy toOutside = new StubProxy(outside.port())) {
            outside.handler = exchange -> StubServer.respond(exchange, 403, "<Error><Code>AccessDenied</Code></Error>");
            server.handler = outside.handler;
            environment.put("HTTPS_PROXY", toOutside.address());
            assertPutFails(open(""), "through the web proxy " + toOutside.address(), "403");
        }
    }

    @Test
    @Tag("process")
    void connectsDirectlyIfTheHttpsProxyHangs() {
        environment.put("HTTPS_PROXY", proxy.address());
        proxy.behavior = Behavior.HANG;
        put(open(""));
    }

    @Test
    @Tag("process")
    void namesTheProxyInATimeout() {
        put(open(""));
        environment.put("HTTP_PROXY", "http://" + proxy.address());
        proxy.behavior = Behavior.HANG;
        timeout = Duration.ofSeconds(4);
        assertPutFails(open(""), "through the web proxy " + proxy.address(), "timed out");
    }

    @Test
    void reportsBothRoutesIfNeitherWorksAndTriesThemAgain() throws IOException {
        environment.put("HTTPS_PROXY", proxy.address());
        proxy.behavior = Behavior.REFUSE;
        Files.writeString(credentials, KEYS);
        ObjectStore store = open("");
        assertPutFails(store, proxy.address(), "refused the tunnel", "directly has also failed", "is not trusted");

        proxy.behavior = Behavior.TUNNEL;
        proxy.requests.clear();
        Files.writeString(credentials, KEYS + "ca_bundle = " + bundle);
        put(store);
        assertThat(proxy.requests).isNotEmpty();
    }

    private ObjectStore open(String parameters) {
        return openAt("https://store.test:" + server.port() + parameters);
    }

    private ObjectStore openAt(String endpoint) {
        S3Location location = S3Location.parse(URI.create("s3://bucket/p?endpoint=" + endpoint));
        stores.add(new S3ObjectStore(location, credentials, Map.copyOf(environment), timeout));
        return stores.getLast();
    }

    private void put(ObjectStore store) {
        Awaiting.real(store.put("a", List.of(new byte[1]), loop));
    }

    private void assertPutFails(ObjectStore store, String... parts) {
        assertThatThrownBy(() -> put(store)).hasMessageContainingAll(parts).hasMessageNotContaining("hunter2");
    }
}
