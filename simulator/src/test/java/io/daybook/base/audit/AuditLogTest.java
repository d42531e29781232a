package io.daybook.base.audit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class AuditLogTest {
    private final List<String> lines = new ArrayList<>();
    private final AuditLog audit = new AuditLog(lines::add);

    @Test
    void rateLimitsDenialsAndCountsTheSuppressedOnes() {
        for (int i = 0; i < 1_000; i++) {
            audit.denied("client/app", "10.0.0.9:4", "READ ledger=7", i);
        }
        audit.denied(null, "10.0.0.9:4", "ADD ledger=8", TimeUnit.SECONDS.toNanos(11));

        assertThat(lines).hasSize(11);
        assertThat(lines.get(0)).isEqualTo("denied identity=client/app peer=10.0.0.9:4: READ ledger=7");
        assertThat(lines.get(10)).isEqualTo("denied identity=none peer=10.0.0.9:4 suppressed=990: ADD ledger=8");
    }

    @Test
    void keepsUntrustedInputOnOneLine() {
        audit.denied("a\ndenied identity=b", "10.0.0.9:4", "x".repeat(10_000), 0);

        assertThat(lines.get(0)).startsWith("denied identity=a?denied").hasSizeLessThan(700);
    }
}
