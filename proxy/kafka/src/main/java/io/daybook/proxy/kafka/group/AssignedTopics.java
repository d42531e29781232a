package io.daybook.proxy.kafka.group;

import io.daybook.namespace.Topics;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.stream.StreamId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.protocol.types.SchemaException;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupTargetAssignmentMemberValue;
import org.apache.kafka.coordinator.group.generated.GroupMetadataValue;

/**
 * Decodes the topics in which the members of a group are assigned partitions. Unlike a subscription, an assignment
 * includes the topics that match a pattern, and omits those that do not exist.
 */
final class AssignedTopics {
    private AssignedTopics() {}

    /** Returns the topics of a classic group. Groups of other applications, such as Connect's workers, have none. */
    static List<String> names(GroupMetadataValue group) {
        if (!ConsumerProtocol.PROTOCOL_TYPE.equals(group.protocolType())) {
            return List.of();
        }
        return group.members().stream()
                .flatMap(member -> names(member.assignment()).stream())
                .filter(Topics::isValidName)
                .toList();
    }

    private static List<String> names(byte[] assignment) {
        try {
            return ConsumerProtocol.deserializeConsumerProtocolAssignment(ByteBuffer.wrap(assignment))
                    .assignedPartitions()
                    .stream()
                    .filter(topic -> !topic.partitions().isEmpty())
                    .map(topic -> topic.topic())
                    .toList();
        } catch (SchemaException malformed) {
            // A client writes these bytes, and the coordinator stores them unchecked. They can also be empty.
            return List.of();
        }
    }

    /** Returns the topics of one member of a group with the consumer protocol. */
    static List<StreamId> ids(ConsumerGroupTargetAssignmentMemberValue member) {
        return member.topicPartitions().stream()
                .map(topic -> Topic.streamOf(topic.topicId()))
                .filter(Objects::nonNull)
                .toList();
    }
}
