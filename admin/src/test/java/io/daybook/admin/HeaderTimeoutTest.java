package io.daybook.admin;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class HeaderTimeoutTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(1);
    private static final String COMPLETE_REQUEST = "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n";
    private static Server server;

    @BeforeAll
    static void start() {
        ServerBuilder builder = Server.builder()
                .http(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .service(
                        "/", (context, request) -> HttpResponse.delayed(HttpResponse.of(204), TIMEOUT.plusMillis(200)));
        HeaderTimeout.install(builder, TIMEOUT);
        server = builder.build();
        server.start().join();
    }

    @AfterAll
    static void stop() {
        server.stop().join();
    }

    private static Socket connect() throws IOException {
        return new Socket(InetAddress.getLoopbackAddress(), server.activeLocalPort());
    }

    /** Sends one character of a header every 20 ms until the server closes the connection. */
    private static void sendHeaderSlowly(Socket socket) throws IOException {
        socket.setSoTimeout(20);
        socket.getOutputStream().write("GET / HTTP/1.1\r\nX-Long: ".getBytes(US_ASCII));
        while (acceptsOneMoreByte(socket)) {}
    }

    private static boolean acceptsOneMoreByte(Socket socket) throws IOException {
        try {
            socket.getOutputStream().write('x');
            assertThat(socket.getInputStream().read()).isEqualTo(-1);
            return false;
        } catch (SocketTimeoutException open) {
            return true;
        } catch (SocketException reset) {
            // If the server closes while a byte is in transit, TCP reports a reset.
            return false;
        }
    }

    /** Reads a response that has no body. */
    private static String readResponse(Socket socket) throws IOException {
        StringBuilder headers = new StringBuilder();
        while (headers.indexOf("\r\n\r\n") < 0) {
            int next = socket.getInputStream().read();
            assertThat(next).as("after %s", headers).isNotNegative();
            headers.append((char) next);
        }
        return headers.toString();
    }

    @Test
    void closesAConnectionWithAnEndlessHeader() throws IOException {
        try (Socket socket = connect()) {
            sendHeaderSlowly(socket);
        }
    }

    @Test
    void timesOutSlowHeadersButNotSlowResponses() throws IOException {
        try (Socket socket = connect()) {
            for (int i = 0; i < 2; i++) {
                socket.getOutputStream().write(COMPLETE_REQUEST.getBytes(US_ASCII));
                assertThat(readResponse(socket)).startsWith("HTTP/1.1 204");
            }
            sendHeaderSlowly(socket);
        }
    }
}
