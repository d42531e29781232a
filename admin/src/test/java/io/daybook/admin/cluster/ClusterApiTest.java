package io.daybook.admin.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.admin.AdminJson;
import io.daybook.admin.AdminServer;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.LedgerTree;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class ClusterApiTest {

    @Test
    void listsExactlyTheServedPathsInOpenApi() throws IOException {
        SimNode server = new SimWorld(1).node("server");
        ClusterLayout cluster = new ClusterLayout("/ledgers", LedgerTree.HIERARCHICAL, null);
        ClusterSources sources = new ClusterSources(
                (port, path) -> new CompletableFuture<>(),
                List.of(),
                port -> new CompletableFuture<>(),
                NamespaceSource.NONE);
        ClusterApi api = new ClusterApi(server.metaStore(), cluster, false, sources, server.loop("admin"), () -> {});

        Map<?, ?> description;
        try (InputStream file = AdminServer.class.getResourceAsStream("openapi.json")) {
            description = AdminJson.parse(Objects.requireNonNull(file).readAllBytes(), Map.class);
        }

        // BookieAdmin and the proxy serve these paths, not the cluster API.
        List<String> others = List.of(
                "bookie",
                "streams",
                "streams/{id}",
                "topics/{name}",
                "topics/{name}/configs",
                "topics/{name}/reset-offsets",
                "consumers",
                "history");
        assertThat(((Map<?, ?>) description.get("paths")).keySet())
                .map(Object::toString)
                .containsExactlyInAnyOrderElementsOf(Stream.concat(api.paths().stream(), others.stream())
                        .map(path -> "/api/v2/" + path)
                        .toList());
    }
}
