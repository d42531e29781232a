package io.daybook.proxy.token;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** An OpenID Connect provider on a loopback port, which serves its metadata and its keys. */
public final class TestIssuer implements AutoCloseable {
    private final HttpServer server;
    private final AtomicInteger downloads = new AtomicInteger();
    private volatile String metadata;
    private volatile String keys = TestSigner.jwkSet();
    private volatile int status = 200;
    private volatile boolean stalled;
    private volatile @Nullable String authorization;

    public TestIssuer() throws IOException {
        this(HttpServer.create());
    }

    TestIssuer(HttpServer server) throws IOException {
        this.server = server;
        server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        metadata = "{'issuer':'%s','jwks_uri':'%s/keys'}".formatted(url(), url());
        server.createContext(
                "/realm/.well-known/openid-configuration", exchange -> respond(exchange, TestSigner.json(metadata)));
        server.createContext("/realm/keys", exchange -> {
            downloads.incrementAndGet();
            respond(exchange, keys);
        });
        server.start();
    }

    private void respond(HttpExchange exchange, String body) throws IOException {
        exchange.getResponseHeaders().set("Connection", "close");
        authorization = exchange.getRequestHeaders().getFirst("Authorization");
        exchange.sendResponseHeaders(status, 0);
        exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
        exchange.getResponseBody().flush();
        if (!stalled) {
            exchange.close();
        }
    }

    public String url() {
        String scheme = server instanceof HttpsServer ? "https" : "http";
        return "%s://127.0.0.1:%d/realm".formatted(scheme, server.getAddress().getPort());
    }

    public void publish(String... members) {
        keys = TestSigner.jwkSet(members);
    }

    public void respondWith(int next) {
        status = next;
    }

    void describeAs(String next) {
        metadata = next;
    }

    /** Leaves each further response unfinished. */
    void stall() {
        stalled = true;
    }

    /** Returns the header Authorization of the last request. */
    @Nullable
    String authorization() {
        return authorization;
    }

    /** Returns how often the keys were requested. */
    public int downloads() {
        return downloads.get();
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
