package io.daybook.ledger.recover;

import static io.daybook.ledger.client.ClientWorld.payload;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.client.ClientWorld;
import io.daybook.ledger.digest.EntryHeader;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the requests that a recovery sends to bookies, and how it interprets the responses. */
final class RecoveryRunTest {
    private final ClientWorld cluster = new ClientWorld(3, 3);
    private final LedgerWriter writer = cluster.world.await(cluster.client("w").create(LedgerOptions.DEFAULT));

    @Test
    void doesNotTreatUnreachableBookieAsLackingEntry() {
        for (int i = 0; i < 3; i++) {
            cluster.world.await(writer.append(payload("entry")));
        }
        List<BookieId> members = writer.metadata().lastFragment().bookies();
        // This bookie was slow and never received the entries.
        cluster.bookies.fake(members.get(0)).ledgers.clear();
        cluster.bookies.fake(members.get(1)).down = true;
        cluster.bookies.fake(members.get(2)).down = true;

        assertThatThrownBy(() -> recover()).isInstanceOf(LedgerException.RecoveryUndecided.class);
    }

    @Test
    void fencesMissedBookieWithRecoveryReads() {
        cluster.bookies.fake("b3").missesFences = 1;

        recover();

        assertThat(cluster.bookies.fake("b3").ledger(writer.ledger().value()).fenced)
                .isTrue();
    }

    @Test
    void doesNotAdvanceLacThroughWriteBacks() {
        for (int i = 0; i < 300; i++) {
            // All entries are sent together, so none of them carries a LAC.
            writer.append(payload("entry"));
        }
        cluster.world.runFor(Duration.ofNanos(1));

        assertThat(recover().lastAddConfirmed()).isEqualTo(299);

        assertThat(cluster.bookies
                        .fake("b1")
                        .ledger(writer.ledger().value())
                        .entries
                        .values())
                .extracting(bytes -> EntryHeader.lastAddConfirmed(Unpooled.wrappedBuffer(bytes)))
                .containsOnly(-1L);
    }

    private LedgerReader recover() {
        return cluster.world.await(cluster.client("r").openAndRecover(writer.ledger(), OpenOptions.DEFAULT));
    }
}
