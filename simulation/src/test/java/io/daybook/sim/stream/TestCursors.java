package io.daybook.sim.stream;

import io.daybook.base.seam.MetaStore;
import io.daybook.namespace.Namespace;
import io.daybook.sim.SimNode;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Prepares streams and cursors for tests of commits. */
final class TestCursors {
    private TestCursors() {}

    /** Appends records to stream "s", and reads to its tail with {@code consumer}, whose commits then need no query. */
    static StreamReader fill(StreamWorld world, Namespace consumer, int records) {
        StreamWriter writer = world.await(world.process("filler").openWriter("s"));
        world.await(writer.append(Collections.nCopies(records, LogRecord.of("r")), AppendOptions.DEFAULT));
        world.await(writer.close());
        return world.await(consumer.openReader("s", StartPosition.tail()));
    }

    /** Stores cursor "c" of stream "s" beyond the tail, as an earlier release or a metadata restore can. */
    static void storeBeyondTail(StreamWorld world, Namespace namespace, long offset) {
        world.await(namespace.create("longer", StreamConfig.DEFAULT.withInitialOffset(offset)));
        List<String> nodes = new ArrayList<>();
        for (String name : List.of("longer", "s")) {
            LogStream stream = world.await(namespace.open(name));
            world.await(
                    world.await(stream.openCursor("c", CursorOptions.DEFAULT)).release());
            nodes.add(world.layout().cursors(stream.id()) + "/c");
        }
        SimNode operator = world.sim.node("operator");
        byte[] record = world.await(operator.metaStore().get(nodes.get(0), operator.loop("tool")))
                .data();
        world.await(operator.metaStore().cas(nodes.get(1), record, MetaStore.ANY_VERSION, operator.loop("tool")));
    }
}
