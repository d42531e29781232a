package io.daybook.cli.bookie;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.DryRunOptions;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.LedgerClients;
import io.daybook.ledger.client.RepairAccess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("cli")
class DecommissionCommandTest {
    @Test
    void keepsABookieThatALedgerStartsToNeedDuringTheVerification() {
        try (EmbeddedBookies cluster = EmbeddedBookies.start(3)) {
            BookieId stopped = cluster.id(2);
            cluster.stop(2);
            try (Connection connection = Connection.open(cluster.uri().toString(), ClientConfig.DEFAULT);
                    RepairAccess access = connection.repairs();
                    LedgerClient client =
                            LedgerClients.connect(cluster.uri().toString()).join()) {
                Runnable verification =
                        () -> client.createWithAckQuorum(LedgerOptions.DEFAULT).join();

                assertThatThrownBy(() ->
                                DecommissionCommand.decommission(access, stopped, verification, new DryRunOptions()))
                        .isInstanceOf(CommandFailure.class)
                        .hasMessageContaining("still need bookie " + stopped);
            }
        }
    }
}
