package io.daybook.cli.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.metadata.MetadataUri;
import org.junit.jupiter.api.Test;

class EnsembleWaitTest {
    private static final MetadataUri URI = MetadataUri.parse("zk://zk1:2181;zk2:2181;zk3:2181/ledgers");

    private int attempts;

    @Test
    void retriesUntilTheEnsembleResponds() {
        EnsembleWait.retry(URI, failing(3, ExitCode.UNAVAILABLE));

        assertThat(attempts).isEqualTo(4);
    }

    @Test
    void reportsAnEnsembleThatNeverResponds() {
        assertThatThrownBy(() -> EnsembleWait.retry(URI, failing(Integer.MAX_VALUE, ExitCode.UNAVAILABLE)))
                .hasMessage("attempt 24 failed");
    }

    @Test
    void reportsOtherFailuresImmediately() {
        assertThatThrownBy(() -> EnsembleWait.retry(URI, failing(3, ExitCode.USAGE)))
                .hasMessage("attempt 1 failed");
    }

    private Runnable failing(int times, int exitCode) {
        return () -> {
            if (++attempts <= times) {
                throw new CommandFailure(exitCode, "attempt %d failed".formatted(attempts));
            }
        };
    }
}
