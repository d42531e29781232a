package io.daybook.namespace;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.namespace.client.NamespaceConfig;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * One cluster of three bookies for all tests of a JVM. It starts on first use and stops when the JVM exits.
 *
 * <p>Tests isolate their streams with {@link #newNamespace}. A test that stops a server, changes its settings or counts
 * ledgers needs its own {@link EmbeddedBookies}.
 */
public final class SharedCluster {
    private static final EmbeddedBookies BOOKIES = EmbeddedBookies.start(3);
    private static final AtomicInteger NAMESPACES = new AtomicInteger();

    static {
        Runtime.getRuntime().addShutdownHook(new Thread(BOOKIES::close, "shared-cluster-shutdown"));
    }

    private SharedCluster() {}

    public static MetadataUri uri() {
        return BOOKIES.uri();
    }

    /** Returns the configuration of a namespace that no other test uses. */
    public static NamespaceConfig newNamespace() {
        return NamespaceConfig.DEFAULT.withNamespace("test-" + NAMESPACES.incrementAndGet());
    }
}
