package io.daybook.proxy.kafka.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.coordinator.group.generated.GroupMetadataValue;
import org.apache.kafka.coordinator.group.generated.GroupMetadataValue.MemberMetadata;
import org.junit.jupiter.api.Test;

class AssignedTopicsTest {
    @Test
    void skipsTheAssignmentsThatNameNoTopic() {
        byte[] valid = Utils.toArray(ConsumerProtocol.serializeAssignment(
                new Assignment(List.of(new TopicPartition("orders", 1), new TopicPartition("eu/orders", 0)))));
        GroupMetadataValue group = new GroupMetadataValue()
                .setProtocolType(ConsumerProtocol.PROTOCOL_TYPE)
                .setMembers(Stream.of(new byte[0], new byte[] {-1, -1}, new byte[] {0, 0, 127, 0, 0, 0}, valid)
                        .map(assignment -> new MemberMetadata().setAssignment(assignment))
                        .toList());

        assertThat(AssignedTopics.names(group)).containsExactly("orders");
        assertThat(AssignedTopics.names(group.setProtocolType("connect"))).isEmpty();
    }
}
