package io.daybook.sim.stream;

import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.client.LedgerClients;
import io.daybook.namespace.SharedCluster;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;

class RealLedgersTest extends LedgerClientContract {
    private static LedgerClient client;

    @BeforeAll
    static void connect() {
        client = RealCluster.await(LedgerClients.connect(SharedCluster.uri().toString()));
    }

    @AfterAll
    static void disconnect() {
        client.close();
    }

    @Override
    LedgerClient client() {
        return client;
    }

    @Override
    <T> T await(CompletionStage<T> stage) {
        return RealCluster.await(stage);
    }
}
