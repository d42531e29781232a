package io.daybook.stream.record;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** The headers of one record, without an object for each: a record of 4 MiB can have two million. */
@FunctionalInterface
public interface HeaderSource {
    /** Passes each header to {@code visitor}, in order. May be called more than once. */
    void forEach(Visitor visitor);

    /** Receives headers. */
    @FunctionalInterface
    interface Visitor {
        /** Borrows the buffers, whose remaining bytes are the name and the value, and does not change them. */
        void visit(ByteBuffer name, @Nullable ByteBuffer value);
    }
}
