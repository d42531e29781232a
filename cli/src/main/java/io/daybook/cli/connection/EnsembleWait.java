package io.daybook.cli.connection;

import io.daybook.bookie.server.BookieConfig;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.metadata.MetadataUri;
import java.util.function.Supplier;

/**
 * Lets a starting server wait for a ZooKeeper ensemble. After a power failure, all machines start at the same time, and
 * the ensemble has no quorum yet. A URI with one server does not wait, so that a wrong address is reported immediately.
 */
public final class EnsembleWait {
    // An attempt takes 5 s, so this is about two minutes.
    private static final int ATTEMPTS = 24;

    private EnsembleWait() {}

    /** Waits for the ensemble of a bookie. Fails as {@link Connection#open} does if the wait is in vain. */
    public static void await(BookieConfig bookie) {
        await(bookie.metadata(), () -> Connection.open(bookie));
    }

    /** Waits for the ensemble at {@code uri}. Fails as {@link Connection#open} does if the wait is in vain. */
    public static void await(String uri, ClientConfig client) {
        await(CommandFailure.checkUsage(() -> MetadataUri.parse(uri)), () -> Connection.open(uri, client));
    }

    private static void await(MetadataUri uri, Supplier<Connection> connect) {
        if (uri.servers().size() > 1) {
            retry(uri, () -> connect.get().close());
        }
    }

    static void retry(MetadataUri uri, Runnable connect) {
        for (int attempt = 1; ; attempt++) {
            try {
                connect.run();
                return;
            } catch (CommandFailure failure) {
                if (failure.exitCode() != ExitCode.UNAVAILABLE || attempt == ATTEMPTS) {
                    throw failure;
                }
                if (attempt == 1) {
                    System.err.println(
                            "waiting up to two minutes for the ZooKeeper ensemble at " + uri.connectString());
                }
            }
        }
    }
}
