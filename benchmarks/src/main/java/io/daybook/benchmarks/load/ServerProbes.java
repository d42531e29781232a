package io.daybook.benchmarks.load;

import io.daybook.base.seam.HostPort;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.Socket;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;

/** Reads the status pages of a temporary cluster's servers. The methods block. */
public final class ServerProbes {
    private static final int TIMEOUT_MILLIS = 60_000;

    private ServerProbes() {}

    /** Returns the Prometheus metrics of the server with the given admin port. */
    public static String metrics(HostPort admin) throws IOException {
        URLConnection connection =
                URI.create("http://%s/metrics".formatted(admin)).toURL().openConnection(Proxy.NO_PROXY);
        connection.setConnectTimeout(TIMEOUT_MILLIS);
        connection.setReadTimeout(TIMEOUT_MILLIS);
        try (InputStream page = connection.getInputStream()) {
            return new String(page.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    /** Returns the response of a ZooKeeper server to {@code srvr}. */
    public static String zooKeeper(String host, int port) throws IOException {
        try (Socket socket = new Socket(host, port)) {
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.getOutputStream().write("srvr".getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
