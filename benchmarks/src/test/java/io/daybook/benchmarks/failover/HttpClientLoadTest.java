package io.daybook.benchmarks.failover;

import static org.assertj.core.api.Assertions.assertThatIOException;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import org.junit.jupiter.api.Test;

final class HttpClientLoadTest {
    @Test
    void treatsAResponseWithoutItsBodyAsRetriable() throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            exchange.sendResponseHeaders(200, 10);
            exchange.getResponseBody().flush();
            throw new IOException("the server fails after the headers");
        });
        server.start();
        try {
            URI uri = URI.create("http://localhost:" + server.getAddress().getPort() + "/");

            assertThatIOException().isThrownBy(() -> HttpClientLoad.send("GET", uri, ""));
        } finally {
            server.stop(0);
        }
    }
}
