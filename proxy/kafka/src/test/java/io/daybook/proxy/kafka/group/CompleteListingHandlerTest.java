package io.daybook.proxy.kafka.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.proxy.peer.ProxyCalls;
import io.daybook.proxy.server.ProxyProcess;
import java.io.IOException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListGroupsRequest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("kafka")
final class CompleteListingHandlerTest {
    private static final int GROUPS = 10;

    @Test
    void listsAllGroupsOrFailsWhileTheyChangeTheirCoordinator() throws Exception {
        try (KafkaProxies proxies = new KafkaProxies()) {
            ProxyProcess first = proxies.start(KafkaProxies.CONFIG);
            try (GroupClients clients = new GroupClients(proxies);
                    GroupConnection connection = new GroupConnection(first)) {
                assertThat(clients.admin.listGroups().all().get()).isEmpty();
                TopicPartition partition = clients.newTopic();
                for (int i = 0; i < GROUPS; i++) {
                    clients.commit("group-" + i, partition, 0);
                }

                Awaiting.real(new ProxyCalls().drain(first.url(), false));
                assertThat(list(connection).errorCode()).isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS.code());
            }
            proxies.stop(first);

            try (GroupConnection restarted = new GroupConnection(proxies.start(KafkaProxies.CONFIG))) {
                ListGroupsResponseData listed = GroupClients.eventually()
                        .until(() -> list(restarted), response -> response.errorCode() == Errors.NONE.code());
                assertThat(listed.groups()).hasSize(GROUPS);
            }
        }
    }

    private static ListGroupsResponseData list(GroupConnection connection) throws IOException {
        return (ListGroupsResponseData) connection
                .send(new ListGroupsRequest.Builder(new ListGroupsRequestData()), 4)
                .data();
    }
}
