package io.daybook.stock;

import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.replication.AuditorElector;
import org.apache.bookkeeper.replication.AutoRecoveryMain;

/**
 * Runs Apache BookKeeper's auto-recovery daemon in a separate process until standard input is closed. The first
 * argument is the metadata URI. With the second argument {@code audit}, only the auditor runs, so ledgers are marked as
 * under-replicated but not re-replicated. Prints {@code READY} once it has started.
 */
public final class StockAutoRecovery {
    private StockAutoRecovery() {}

    public static void main(String[] arguments) throws Exception {
        ServerConfiguration configuration = new ServerConfiguration();
        configuration.setMetadataServiceUri(arguments[0]);
        configuration.setAdvertisedAddress("127.0.0.1");
        configuration.setAllowLoopback(true);
        configuration.setHttpServerEnabled(false);
        if (arguments.length > 1) {
            new AuditorElector("stock", configuration).start();
        } else {
            new AutoRecoveryMain(configuration).start();
        }
        System.out.println("READY");
        System.out.flush();
        while (System.in.read() >= 0) {
            // Waits until standard input is closed.
        }
        Runtime.getRuntime().halt(0);
    }
}
