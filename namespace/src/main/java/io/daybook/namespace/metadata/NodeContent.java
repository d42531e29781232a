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
     * Parses a node. A missing node yields the default message. Throws Corrupt if the node is malformed.
     *
     * @param subject describes the content in the error message
     */
    public static <T> T parse(Parser<T> parser, MetaStore.@Nullable Node node, String subject) {
        try {
            return parser.parseFrom(node == null ? new byte[0] : node.data());
        } catch (InvalidProtocolBufferException malformed) {
            throw new StreamException.Corrupt("cannot parse " + subject, malformed);
        }
    }
}
