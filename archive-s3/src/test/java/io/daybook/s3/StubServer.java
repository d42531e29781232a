package io.daybook.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.SSLContext;

/** An HTTP server on the loopback interface that records requests. By default it responds like an empty bucket. */
final class StubServer implements AutoCloseable {
    /** A name of the loopback interface in the file {@code src/test/hosts}. */
    static final String HOST = "store.test";

    record Request(String method, String path, Headers headers) {}

    final List<Request> requests = new CopyOnWriteArrayList<>();
    volatile HttpHandler handler = StubServer::succeed;

    private final HttpServer server;

    private StubServer(HttpServer server) throws IOException {
        this.server = server;
        server.bind(new InetSocketAddress("127.0.0.1", 0), 0);
        server.createContext("/", exchange -> {
            requests.add(new Request(
                    exchange.getRequestMethod(), exchange.getRequestURI().getPath(), exchange.getRequestHeaders()));
            exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
            handler.handle(exchange);
        });
        server.start();
    }

    static StubServer plaintext() throws IOException {
        return new StubServer(HttpServer.create());
    }

    /** Starts a server with a certificate for {@link #HOST}. */
    static StubServer withTls(X509Bundle authority) throws Exception {
        X509Bundle identity =
                new CertificateBuilder().subject("CN=store").addSanDnsName(HOST).buildIssuedBy(authority);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(identity.toKeyManagerFactory().getKeyManagers(), null, null);
        HttpsServer server = HttpsServer.create();
        server.setHttpsConfigurator(new HttpsConfigurator(context));
        return new StubServer(server);
    }

    static X509Bundle newAuthority(String name) throws Exception {
        return new CertificateBuilder()
                .subject("CN=" + name)
                .setIsCertificateAuthority(true)
                .buildSelfSigned();
    }

    int port() {
        return server.getAddress().getPort();
    }

    static void succeed(HttpExchange exchange) throws IOException {
        exchange.getResponseHeaders().add("ETag", "x");
        boolean listing = exchange.getRequestMethod().equals("GET");
        respond(exchange, 200, listing ? "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>" : "");
    }

    static void respond(HttpExchange exchange, int status, String body) throws IOException {
        exchange.sendResponseHeaders(status, body.isEmpty() ? -1 : body.length());
        exchange.getResponseBody().write(body.getBytes(UTF_8));
        exchange.close();
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
