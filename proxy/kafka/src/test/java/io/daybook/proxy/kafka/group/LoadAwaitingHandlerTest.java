package io.daybook.proxy.kafka.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.proxy.grouplog.GroupLogs;
import io.daybook.proxy.kafka.KafkaProxies;
import java.io.IOException;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorRequest;
import org.apache.kafka.common.requests.JoinGroupRequest;
import org.apache.kafka.common.requests.JoinGroupResponse;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("kafka")
final class LoadAwaitingHandlerTest {

    @Test
    void theFirstGroupOfEachLogJoinsWithoutALoadingError() throws Exception {
        try (KafkaProxies proxies = new KafkaProxies();
                GroupConnection connection = new GroupConnection(proxies.start(KafkaProxies.CONFIG))) {
            for (int index = 0; index < GroupLogs.COUNT; index++) {
                String group = Character.toString('a' + index);

                Errors error = GroupClients.eventually()
                        .until(() -> findAndJoin(connection, group), result -> result != Errors.NOT_COORDINATOR);

                assertThat(error).as("group %s", group).isEqualTo(Errors.MEMBER_ID_REQUIRED);
            }
        }
    }

    private static Errors findAndJoin(GroupConnection connection, String group) throws IOException {
        JoinGroupRequestData join = new JoinGroupRequestData()
                .setGroupId(group)
                .setProtocolType("test")
                .setSessionTimeoutMs(60_000)
                .setRebalanceTimeoutMs(60_000);
        join.protocols().add(new JoinGroupRequestProtocol().setName("any"));
        connection.send(new FindCoordinatorRequest.Builder(new FindCoordinatorRequestData().setKey(group)), 2);
        return ((JoinGroupResponse) connection.send(new JoinGroupRequest.Builder(join), 5)).error();
    }
}
