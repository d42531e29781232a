package io.daybook.namespace.client;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.config.ConfigTree;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.NamespaceProvider;
import io.daybook.stream.archive.ArchiveConfig;
import io.daybook.stream.writer.WriterConfig;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** The client for {@code zk://} and {@code zk+LAYOUT://} URIs, which connects directly to ZooKeeper and bookies. */
public final class ZooKeeperProvider implements NamespaceProvider {

    @Override
    public String prefix() {
        return "zk";
    }

    @Override
    @SuppressWarnings("deprecation")
    public CompletableFuture<Namespace> connect(String uri, Map<?, ?> settings) {
        ConfigTree tree = ConfigTree.of("client settings", settings);
        ConfigSection client = tree.section("client");
        ClientConfig ledgers = ClientConfig.fromRoot(tree);
        NamespaceConfig.Builder config = NamespaceConfig.builder()
                .address("process " + ProcessHandle.current().pid())
                .writer(WriterConfig.from(client.section("stream")));
        apply(client, "namespace", NamespaceConfig.DEFAULT.namespace(), config::namespace);
        apply(client, "stream-root", NamespaceConfig.DEFAULT.streamRoot(), config::streamRoot);
        ArchiveConfig archive = ArchiveConfig.from(client.section("archive"));
        tree.check();
        return Namespaces.connect(uri, config.build().withArchive(archive), ledgers);
    }

    /** Passes a setting to {@code setter}, and records a value that the setter rejects as a problem of that key. */
    private static void apply(ConfigSection section, String key, String defaultValue, Consumer<String> setter) {
        try {
            setter.accept(section.text(key, defaultValue));
        } catch (IllegalArgumentException invalid) {
            section.problem(key, String.valueOf(invalid.getMessage()));
        }
    }
}
