package io.daybook.stock;

import org.apache.bookkeeper.client.BookKeeperAdmin;
import org.apache.bookkeeper.conf.ServerConfiguration;

/**
 * Performs the equivalent of Apache BookKeeper's {@code metaformat} and {@code nukeexistingcluster} commands. The
 * arguments are the metadata URI, followed either by {@code format}, or by {@code nuke}, the ledgers root and the
 * cluster's instance id. Prints {@code true} or {@code false} to report whether the operation succeeded.
 */
public final class StockAdmin {
    private StockAdmin() {}

    public static void main(String[] arguments) throws Exception {
        ServerConfiguration configuration = new ServerConfiguration();
        configuration.setMetadataServiceUri(arguments[0]);
        boolean done = arguments[1].equals("format")
                ? BookKeeperAdmin.format(configuration, false, true)
                : BookKeeperAdmin.nukeExistingCluster(configuration, arguments[2], arguments[3], false);
        System.out.println(done);
        System.exit(0);
    }
}
