package io.daybook.proxy.client;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.proxy.proto.AdminGrpc;
import io.daybook.proxy.proto.Config;
import io.daybook.proxy.proto.ForceCloseRequest;
import io.daybook.proxy.proto.Segment;
import io.daybook.proxy.proto.Stream;
import io.daybook.proxy.proto.StreamRequest;
import io.daybook.proxy.wire.Failures;
import io.daybook.proxy.wire.Messages;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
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

    @Test
    void reportsAMaximumExposureThatAnOlderProxyHasIgnored() {
        Config.Builder older = Messages.of(StreamConfig.DEFAULT.withArchive(ArchivePolicy.ON)).toBuilder();
        older.getArchiveBuilder().clearExposureMax();
        Config bounded =
                Messages.of(StreamConfig.DEFAULT.withArchive(ArchivePolicy.ON.withExposureMax(Duration.ofMinutes(5))));

        ProxyNamespace.requireApplied(Messages.of(Messages.config(older.build())), older.build(), "configured");
        ProxyNamespace.requireApplied(bounded, bounded, "configured");
        assertThatThrownBy(() -> ProxyNamespace.requireApplied(bounded, older.build(), "configured"))
                .isInstanceOf(StreamException.Unsupported.class);
    }

    @Test
    void reportsThatAnOlderProxyHasNotAcceptedALoss() {
        Stream lost = Stream.newBuilder()
                .setName("s")
                .setId(7)
                .setConfig(Messages.of(StreamConfig.DEFAULT))
                .addSegments(Segment.newBuilder().setSequence(1).setState("LOST"))
                .build();
        AdminGrpc.AdminImplBase older = new AdminGrpc.AdminImplBase() {
            @Override
            public void describe(StreamRequest request, StreamObserver<Stream> client) {
                client.onNext(lost);
                client.onCompleted();
            }

            @Override
            public void forceClose(ForceCloseRequest request, StreamObserver<Stream> client) {
                if (request.getSegment() == 1) {
                    describe(StreamRequest.getDefaultInstance(), client);
                } else {
                    client.onError(Failures.of(new StreamException.NotFound("stream s has no segment 0")));
                }
            }
        };
        try (ScriptedProxy proxy = new ScriptedProxy(older)) {
            StreamCalls stream = new StreamCalls(proxy.pool(), new StreamId(7), "s");

            assertThatThrownBy(() -> proxy.call(() -> stream.acceptLoss(1))).hasMessageContaining("upgrade the proxy");
            assertThatThrownBy(() -> proxy.call(stream::acceptLosses)).hasMessageContaining("upgrade the proxy");
        }
    }
}
