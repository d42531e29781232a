package io.daybook.proxy.client;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.proxy.proto.Config;
import io.daybook.proxy.wire.Messages;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import org.junit.jupiter.api.Test;

class ProxyNamespaceTest {
    @Test
    void reportsCompactionSettingsThatAnOlderProxyHasIgnored() {
        Config older =
                Messages.of(StreamConfig.DEFAULT).toBuilder().clearCompaction().build();
        Config compacted = Messages.of(StreamConfig.DEFAULT.withCompaction(CompactionPolicy.ON));

        ProxyNamespace.requireApplied(Messages.of(Messages.config(older)), older, "configured");
        assertThatThrownBy(() -> ProxyNamespace.requireApplied(compacted, older, "configured"))
                .isInstanceOf(StreamException.Unsupported.class);
    }

    @Test
    void reportsAnArchivePolicyThatAnOlderProxyHasIgnored() {
        Config older =
                Messages.of(StreamConfig.DEFAULT).toBuilder().clearArchive().build();
        Config archived = Messages.of(StreamConfig.DEFAULT.withArchive(ArchivePolicy.ON));

        ProxyNamespace.requireApplied(Messages.of(Messages.config(older)), older, "configured");
        assertThatThrownBy(() -> ProxyNamespace.requireApplied(archived, older, "configured"))
                .isInstanceOf(StreamException.Unsupported.class);
    }
}
