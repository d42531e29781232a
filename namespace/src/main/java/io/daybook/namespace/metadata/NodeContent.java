package io.daybook.namespace.metadata;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.daybook.base.seam.MetaStore;
import io.daybook.stream.StreamException;
import org.jspecify.annotations.Nullable;

/** Parses the messages that a namespace stores in its nodes. */
public final class NodeContent {
    private NodeContent() {}

    /**
     * Parses a node. A missing node has the default message.
     *
     * @param subject names the content in the message of Corrupt, which is thrown if the node is malformed
     */
    public static <T> T parse(Parser<T> parser, MetaStore.@Nullable Node node, String subject) {
        try {
            return parser.parseFrom(node == null ? new byte[0] : node.data());
        } catch (InvalidProtocolBufferException malformed) {
            throw new StreamException.Corrupt("cannot parse " + subject, malformed);
        }
    }
}
