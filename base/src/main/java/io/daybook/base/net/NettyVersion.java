package io.daybook.base.net;

import java.util.List;

/**
 * Detects a Netty that is too old. An application's dependency management, such as that of Spring Boot 3, can replace
 * Netty 4.2 with 4.1. Without this check the client would fail later with a linkage error.
 */
public final class NettyVersion {
    /** Classes that are new in 4.2, from netty-common and netty-transport. Shading relocates these names. */
    private static final List<String> REQUIRED_CLASSES =
            List.of("io.netty.util.concurrent.Ticker", "io.netty.channel.IoHandlerFactory");

    private NettyVersion() {}

    /**
     * Checks the Netty on the class path.
     *
     * @throws IllegalStateException if it is missing or older than 4.2; the message names the remedies
     */
    public static void check() {
        for (String name : REQUIRED_CLASSES) {
            try {
                Class.forName(name, false, NettyVersion.class.getClassLoader());
            } catch (ClassNotFoundException | LinkageError missing) {
                throw new IllegalStateException(
                        "Daybook needs Netty 4.2, but the class path has an older version or none (Spring Boot 3"
                                + " selects 4.1). Depend on io.daybook:daybook-namespace-shaded for zk:// addresses, or"
                                + " on io.daybook:daybook-proxy-client for daybook:// addresses; both include their own"
                                + " Netty. Alternatively, upgrade Netty in the application (Spring Boot: set the"
                                + " property netty.version to a 4.2 release).",
                        missing);
            }
        }
    }
}
