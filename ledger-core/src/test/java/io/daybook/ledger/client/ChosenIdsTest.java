package io.daybook.ledger.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Ledgers with ids that the application chooses, and the iterator over all ledgers. */
class ChosenIdsTest {
    private final ClientWorld cluster = new ClientWorld(3, 3);
    private final LedgerClient client = cluster.client("c");

    private LedgerWriter create(long id) {
        return cluster.world.await(client.create(new LedgerId(id), LedgerOptions.DEFAULT));
    }

    @Test
    void refusesIdThatIsOrWasInUse() {
        LedgerWriter writer = create(4_711);
        assertThat(writer.ledger()).isEqualTo(new LedgerId(4_711));
        cluster.fill(writer, 2);
        assertThatThrownBy(() -> create(4_711)).isInstanceOf(LedgerException.IdInUse.class);

        assertThatThrownBy(() -> create(1L << 59)).isInstanceOf(IllegalArgumentException.class);
        cluster.world.await(writer.close());
        cluster.world.await(client.delete(writer.ledger(), OpenOptions.DEFAULT));

        assertThatThrownBy(() -> create(4_711)).isInstanceOf(LedgerException.IdInUse.class);
    }

    @Test
    void generatesNoChosenIdEvenIfItsLedgerWasDeleted() {
        for (long id = 0; id < 200; id++) {
            cluster.world.await(create(id).close());
        }
        cluster.world.await(client.delete(new LedgerId(0), OpenOptions.DEFAULT));

        assertThat(cluster.world
                        .await(client.create(LedgerOptions.DEFAULT))
                        .ledger()
                        .value())
                .isGreaterThan(199);
    }

    @Test
    void listsIdsInPagesAcrossDirectories() {
        List<Long> ids = List.of(
                0L, 1L, 9_999L, 10_000L, 123_456_789L, 2_147_483_646L, 2_147_483_647L, 1L << 40, (1L << 59) - 1);
        ids.forEach(this::create);

        List<Long> listed = new ArrayList<>();
        for (List<LedgerId> page = pageFrom(0); !page.isEmpty(); page = pageFrom(listed.getLast() + 1)) {
            page.forEach(id -> listed.add(id.value()));
        }

        assertThat(listed).isEqualTo(ids);
        assertThat(pageFrom(1)).extracting(LedgerId::value).containsExactly(1L, 9_999L);
    }

    private List<LedgerId> pageFrom(long first) {
        return cluster.world.await(client.listFrom(new LedgerId(first)));
    }
}
