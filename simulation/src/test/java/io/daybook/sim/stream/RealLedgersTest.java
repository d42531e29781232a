package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.client.LedgerClients;
import io.daybook.namespace.SharedCluster;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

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

    @Test
    void iteratesOverLedgersWithGeneratedAndChosenIds() {
        LedgerId generated = await(client().create(LedgerOptions.DEFAULT)).ledger();
        LedgerId chosen = await(client().create(new LedgerId(1L << 51), LedgerOptions.DEFAULT))
                .ledger();

        assertThat(client().ledgers())
                .containsExactlyElementsOf(await(client().list()))
                .contains(generated)
                .endsWith(chosen);
    }
}
