package io.daybook.admin;

import io.daybook.base.seam.HostPort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/** A test client that sends raw bytes, which no HTTP library would, and reads one response. */
final class RawHttp {
    private static final int READ_TIMEOUT_MILLIS = 10_000;

    /** A parsed response. The status is 0 if the server closed the connection without responding. */
    record RawResponse(int status, String headers, String body) {
        /**
         * Returns the value of a header, whose name must be given in lower case, or an empty string if it is absent.
         */
        String header(String name) {
            for (String line : headers.split("\r\n")) {
                if (line.toLowerCase(Locale.ROOT).startsWith(name + ":")) {
                    return line.substring(name.length() + 1).strip();
                }
            }
            return "";
        }
    }

    private RawHttp() {}

    /** Sends {@code request}, one byte per character. */
    static RawResponse exchange(HostPort server, String request) throws IOException {
        try (Socket socket = new Socket(InetAddress.getByName(server.host()), server.port())) {
            socket.setSoTimeout(READ_TIMEOUT_MILLIS);
            StringBuilder received = new StringBuilder();
            try {
                socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
                socket.getOutputStream().flush();
                byte[] some = new byte[8192];
                int n = 0;
                while (n >= 0 && !isComplete(received)) {
                    received.append(new String(some, 0, n, StandardCharsets.ISO_8859_1));
                    n = isComplete(received) ? -1 : socket.getInputStream().read(some);
                }
            } catch (SocketTimeoutException silent) {
                throw silent;
            } catch (IOException reset) {
                // The server may close before it has read the whole request. Use the response received so far.
            }
            return parse(received.toString());
        }
    }

    /** Returns whether the response is complete according to its Content-Length. */
    private static boolean isComplete(CharSequence received) {
        RawResponse response = parse(received.toString());
        String length = response.header("content-length");
        return !length.isEmpty() && response.body().length() >= Integer.parseInt(length);
    }

    private static RawResponse parse(String text) {
        int end = text.indexOf("\r\n\r\n");
        if (end < 0) {
            return new RawResponse(0, "", text);
        }
        String head = text.substring(0, end);
        return new RawResponse(Integer.parseInt(head.substring(9, 12)), head, text.substring(end + 4));
    }
}
