package io.daybook.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;
import io.daybook.base.exec.Awaiting;
import io.daybook.base.tls.TestAuthority;
import io.daybook.base.tls.TlsConfig;
import io.daybook.base.tls.TlsCredentials;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyServer;
import io.daybook.proxy.server.ServerTls;
import io.daybook.proxy.wire.ProxyLinks;
import io.daybook.proxy.wire.ProxyTls;
import io.netty.handler.ssl.ClientAuth;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests which TLS connections proxies and their clients reject, and how they handle replaced
 * certificates.
 */
class ProxyTlsTest {
    private static final byte[] HELLO_OF_TLS_1_1 =
            HexFormat.of().parseHex("160301002d01000029" + "0302" + "00".repeat(32) + "00" + "0002002f" + "0100");

    @TempDir
    static Path directory;

    private static TestAuthority authority;
    private static TestAuthority foreign;
    // A proxy that requires client certificates.
    private static ProxyServer strict;
    private static final List<ProxyServer> proxies = new ArrayList<>();

    @BeforeAll
    static void start() throws IOException {
        authority = new TestAuthority(directory, "authority");
        foreign = new TestAuthority(Files.createDirectory(directory.resolve("foreign")), "foreign");
        strict = proxy(authority.peer("proxy/p1"), ClientAuth.REQUIRE);
    }

    @AfterAll
    static void stop() {
        // Close them concurrently, because Armeria waits two seconds for each server's acceptor thread.
        proxies.stream()
                .map(proxy -> CompletableFuture.runAsync(proxy::close, task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);
    }

    /** Starts a proxy without a namespace. It responds with "starting" to any client that completes the handshake. */
    private static ProxyServer proxy(TlsConfig files, ClientAuth clients) {
        ProxyServer proxy = ProxyServer.listen(ProxyConfig.DEFAULT.withTls(new ServerTls(files, clients)));
        proxies.add(proxy);
        return proxy;
    }

    @Test
    void usesTheTlsEngineOfTheJdk() throws Exception {
        ServerBuilder builder = Server.builder()
                .https(new InetSocketAddress("127.0.0.1", 0))
                .service(
                        "/",
                        (context, request) ->
                                HttpResponse.of(context.sslSession().getClass().getName()));
        try (ProxyTls tls = ProxyTls.open(authority.peer("proxy/engine"))) {
            tls.protect(builder, ClientAuth.NONE);
            Server server = builder.build();
            server.start().join();
            try (SSLSocket socket = socket(server.activeLocalPort(), null)) {
                socket.getOutputStream()
                        .write("GET / HTTP/1.1\r\nHost: proxy\r\nConnection: close\r\n\r\n"
                                .getBytes(StandardCharsets.US_ASCII));

                assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII))
                        .contains("sun.security.ssl");
            } finally {
                server.close();
            }
        }
    }

    // ---- clients

    /** A key manager that presents its certificate even if the server asks for a different issuer. */
    private static final class FixedKeyManager extends X509ExtendedKeyManager {
        private final TlsCredentials credentials;

        FixedKeyManager(TlsCredentials credentials) {
            this.credentials = credentials;
        }

        @Override
        public String[] getClientAliases(String type, Principal[] issuers) {
            return new String[] {"it"};
        }

        @Override
        public String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) {
            return "it";
        }

        @Override
        public String chooseEngineClientAlias(String[] types, Principal[] issuers, SSLEngine engine) {
            return "it";
        }

        @Override
        public String[] getServerAliases(String type, Principal[] issuers) {
            return new String[0];
        }

        @Override
        public @Nullable String chooseServerAlias(String type, Principal[] issuers, Socket socket) {
            return null;
        }

        @Override
        public X509Certificate[] getCertificateChain(String alias) {
            return credentials.chain().toArray(X509Certificate[]::new);
        }

        @Override
        public @Nullable PrivateKey getPrivateKey(String alias) {
            return credentials.key();
        }
    }

    private static SSLSocket socket(ProxyServer proxy, @Nullable TlsCredentials presented) throws Exception {
        return socket(proxy.address().port(), presented);
    }

    private static SSLSocket socket(int port, @Nullable TlsCredentials presented) throws Exception {
        KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
        trusted.load(null, null);
        trusted.setCertificateEntry(
                "a",
                TlsCredentials.load(authority.peer("client/any")).authorities().get(0));
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(trusted);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(
                presented == null ? null : new KeyManager[] {new FixedKeyManager(presented)},
                trust.getTrustManagers(),
                null);
        return (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", port);
    }

    /** Sends a request over TLS, and returns the first line of the response. */
    private static String request(ProxyServer proxy, @Nullable TlsCredentials presented, String version)
            throws Exception {
        try (SSLSocket socket = socket(proxy, presented)) {
            socket.setSoTimeout(10_000);
            socket.setEnabledProtocols(new String[] {version});
            socket.getOutputStream()
                    .write("GET /v1/streams HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
                            .getBytes(StandardCharsets.US_ASCII));
            String response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            return response.lines().findFirst().orElseThrow(() -> new IOException("it was closed"));
        }
    }

    private static TlsCredentials load(Path file) {
        return TlsCredentials.load(TlsConfig.of(file, authority.file()));
    }

    /** Loads a weak certificate directly, because Daybook's own loader would reject it. */
    private static TlsCredentials weak() throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(1024);
        KeyPair pair = generator.generateKeyPair();
        TlsCredentials certificate =
                TlsCredentials.load(new TlsConfig(null, null, authority.issue("client/weak", pair), null, false));
        return new TlsCredentials(pair.getPrivate(), certificate.authorities(), List.of());
    }

    @TestFactory
    Stream<DynamicTest> aProxyRejectsAClientWhoseCertificateIs() throws Exception {
        Instant now = Instant.now();
        return Stream.of(
                client("expired", load(authority.issue("client/old", b -> b.notAfter(now.minusSeconds(60))))),
                client("not yet valid", load(authority.issue("client/early", b -> b.notBefore(now.plusSeconds(600))))),
                client("of a foreign authority", load(foreign.issue("client/app", b -> b))),
                client("self-signed", load(authority.selfSigned("client/self"))),
                client("cut off", load(authority.issueByIntermediate("client/cut", false))),
                client("for servers only", load(authority.issueFor("client/server", true))),
                client("of a short key", weak()),
                client("missing", null));
    }

    private static DynamicTest client(String name, @Nullable TlsCredentials presented) {
        return DynamicTest.dynamicTest(
                name,
                () -> assertThatThrownBy(() -> request(strict, presented, "TLSv1.3"))
                        .isInstanceOf(IOException.class));
    }

    @TestFactory
    Stream<DynamicTest> aProxyRejectsAClientThatSpeaks() {
        byte[] garbage = new byte[300];
        Arrays.fill(garbage, (byte) 0x5a);
        return Stream.of(
                DynamicTest.dynamicTest(
                        "TLS 1.2",
                        () -> assertThatThrownBy(
                                        () -> request(strict, load(authority.issue("client/o", b -> b)), "TLSv1.2"))
                                .isInstanceOf(IOException.class)),
                raw("TLS 1.1", HELLO_OF_TLS_1_1),
                raw(
                        "no TLS",
                        "GET /v1/streams HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(StandardCharsets.US_ASCII)),
                raw("garbage", garbage),
                raw("half a handshake", Arrays.copyOf(HELLO_OF_TLS_1_1, 20)));
    }

    private static DynamicTest raw(String name, byte[] bytes) {
        return DynamicTest.dynamicTest(name, () -> {
            try (Socket socket = new Socket("127.0.0.1", strict.address().port())) {
                socket.setSoTimeout(10_000);
                socket.getOutputStream().write(bytes);
                socket.shutdownOutput();
                String response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
                assertThat(response).doesNotContain("HTTP");
            } catch (IOException reset) {
                assertThat(reset).hasMessageContaining("reset");
            }
        });
    }

    // ---- proxies

    private static String request(ProxyServer proxy, TlsConfig client) {
        try (ProxyLinks links = ProxyLinks.over(ProxyTls.open(client), () -> null)) {
            return links.web(proxy.url())
                    .get("/v1/streams")
                    .aggregate()
                    .join()
                    .status()
                    .codeAsText();
        }
    }

    @Test
    void connectsToOtherProxiesWithoutAServerOnlyCertificate() {
        TlsConfig serverOnly = TlsConfig.of(authority.issueFor("proxy/server", true), authority.file());

        assertThat(request(proxy(serverOnly, ClientAuth.OPTIONAL), serverOnly)).isEqualTo("503");
    }

    @TestFactory
    Stream<DynamicTest> aClientRejectsAProxyWhoseCertificateIs() {
        Instant now = Instant.now();
        return Stream.of(
                server("expired", authority.issue("proxy/old", b -> b.notAfter(now.minusSeconds(60)))),
                server("not yet valid", authority.issue("proxy/early", b -> b.notBefore(now.plusSeconds(600)))),
                server("of a foreign authority", foreign.issue("proxy/p1", b -> b)),
                server("self-signed", authority.selfSigned("proxy/self")),
                server("cut off", authority.issueByIntermediate("proxy/cut", false)),
                server("for clients only", authority.issueFor("proxy/client", false)),
                server("of another host", authority.issueForHost("p1.example", "proxy/p1")));
    }

    private static DynamicTest server(String name, Path file) {
        return DynamicTest.dynamicTest(name, () -> {
            ProxyServer wrong = proxy(TlsConfig.of(file, authority.file()), ClientAuth.NONE);
            assertThatThrownBy(() -> request(wrong, authority.peer("client/app")))
                    .hasStackTraceContaining("SSLHandshakeException");
        });
    }

    @Test
    void sendsNothingFromTlsClientToPlaintextProxy() {
        ProxyServer plain = ProxyServer.listen(ProxyConfig.DEFAULT);
        proxies.add(plain);
        try (ProxyLinks links = ProxyLinks.over(ProxyTls.open(authority.peer("client/app")), () -> null)) {
            assertThatThrownBy(() -> links.web(links.url(plain.address().toString()))
                            .get("/v1/streams")
                            .aggregate()
                            .join())
                    .hasStackTraceContaining("SSL");
            assertThatThrownBy(() -> links.web(plain.url())).isInstanceOf(IllegalArgumentException.class);
        }
    }

    // ---- certificate renewal

    @Test
    void usesRenewedCertificateWithoutClosingOldConnections() throws Exception {
        TlsConfig files = authority.peer("proxy/renewed");
        ProxyServer proxy = proxy(files, ClientAuth.NONE);
        TlsConfig client = authority.peer("client/app");
        try (ProxyLinks before = ProxyLinks.over(ProxyTls.open(client), () -> null)) {
            assertThat(before.web(proxy.url())
                            .get("/v1/streams")
                            .aggregate()
                            .join()
                            .status()
                            .code())
                    .isEqualTo(503);

            authority.issue("proxy/renewed", b -> b.notAfter(Instant.now().plus(Duration.ofDays(700))));
            Instant renewed = Instant.now().plus(Duration.ofDays(600));
            Awaiting.until(
                    "the proxy serves the new certificate",
                    () -> certificateExpiry(proxy).isAfter(renewed));

            assertThat(before.web(proxy.url())
                            .get("/v1/streams")
                            .aggregate()
                            .join()
                            .status()
                            .code())
                    .isEqualTo(503);
        }
        assertThat(request(strict, client)).isEqualTo("503");
    }

    /** Returns the expiry time of the certificate that a proxy currently presents. */
    private static Instant certificateExpiry(ProxyServer proxy) throws Exception {
        try (SSLSocket socket = socket(proxy, null)) {
            return ((X509Certificate) socket.getSession().getPeerCertificates()[0])
                    .getNotAfter()
                    .toInstant();
        }
    }
}
