package io.daybook.bookie.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.seam.Host;
import io.daybook.ledger.transport.NettyTransport;
import org.junit.jupiter.api.Test;

final class FileDescriptorBudgetTest {
    private static FileDescriptorBudget shares(long files) {
        return FileDescriptorBudget.of(
                new Host() {
                    @Override
                    public long bootId() {
                        return 1;
                    }

                    @Override
                    public long filesMax() {
                        return files;
                    }

                    @Override
                    public void exit(int status, String reason) {}
                },
                2);
    }

    @Test
    void leavesEnoughDescriptorsForJournalAndFlushes() {
        for (int files = 64; files < 30_000; files += 7) {
            FileDescriptorBudget shares = shares(files);

            int kept = shares.index() + 2 * shares.entryLogs();
            int burst = NettyTransport.burstMax(shares.connections());
            assertThat(files - kept - burst).isGreaterThanOrEqualTo(24);
        }
    }

    @Test
    void usesMaximumSharesUnderHighLimit() {
        for (long files : new long[] {20_000, Long.MAX_VALUE}) {
            assertThat(shares(files)).isEqualTo(new FileDescriptorBudget(256, 128, 10_000));
        }
    }
}
