package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Loops;
import io.daybook.base.seam.HostPort;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.follow.SharedTails;
import io.daybook.proxy.kafka.api.ApiRegistry;
import io.daybook.proxy.kafka.api.ConnectionState;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.kafka.metadata.MetadataApis;
import io.daybook.proxy.kafka.produce.ProduceApis;
import io.daybook.proxy.memory.ProxyMemory;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.peer.ProxyCalls;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.StreamService;
import io.daybook.sim.SimNode;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.junit.jupiter.api.Test;

/** Tests a Produce request that meets an error of the JVM after it has waited for its topic. */
final class KafkaProduceFailureTest {
    private static final String SELF = "http://self:3180";

    private final StreamWorld world = new StreamWorld(1);

    @Test
    void failsTheRequestInsteadOfLeavingItWithoutAResponse() {
        Namespace namespace = world.process(SELF);
        SimNode node = world.sim.node(SELF);
        Loops loops = node.loops("proxy", 1);
        SimProxyLinks links = new SimProxyLinks(world.sim, world.sim.random("links"), SELF, other -> null, () -> true);
        ProxyComponents components = new ProxyComponents(
                namespace,
                new OwnedStreams(namespace, ProxyConfig.DEFAULT.limits(), SELF, links, loops),
                new SharedTails(namespace, loops, ProxyMemory.of(ProxyConfig.DEFAULT.memory(), node.clock())),
                loops);
        StreamService service = new StreamService(components, new ProxyCalls());
        ApiRegistry apis = new ApiRegistry();
        MetadataApis metadata = new MetadataApis(apis, new HostPort("self", 9092), true, service, components);
        ProduceApis.register(apis, service, metadata.catalog(), components.loop());

        var response = Objects.requireNonNull(apis.all().get(ApiKeys.PRODUCE))
                .handler()
                .handle(failingRequest());
        assertThat(response).isNotDone();
        world.sim.runFor(Duration.ofSeconds(5));

        assertThat(response).isCompletedExceptionally();
        metadata.close();
    }

    private static KafkaRequest failingRequest() {
        ProduceRequestData data = new ProduceRequestData().setAcks((short) -1);
        var topic = new ProduceRequestData.TopicProduceData() {
            @Override
            public List<ProduceRequestData.PartitionProduceData> partitionData() {
                throw new OutOfMemoryError("planted");
            }
        };
        data.topicData().add(topic.setName("t"));
        RequestHeader header = new RequestHeader(ApiKeys.PRODUCE, (short) 9, "test", 0);
        RequestContext context = new RequestContext(
                header,
                "test",
                InetAddress.getLoopbackAddress(),
                KafkaPrincipal.ANONYMOUS,
                new ListenerName("kafka"),
                SecurityProtocol.PLAINTEXT,
                ClientInformation.EMPTY,
                false);
        return new KafkaRequest(
                context,
                new ProduceRequest(data, header.apiVersion()),
                Caller.unrestricted("test"),
                new ConnectionState(ImmediateEventExecutor.INSTANCE));
    }
}
