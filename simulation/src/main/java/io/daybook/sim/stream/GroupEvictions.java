package io.daybook.sim.stream;

import io.daybook.base.seam.MetaStore;
import io.daybook.sim.SimNode;
import java.nio.charset.StandardCharsets;

/** Deletes the registrations of a proxy without a challenge, whether or not the proxy is running. */
final class GroupEvictions {
    private GroupEvictions() {}

    /** Starts the deletions, which the simulated faults of the metadata store can prevent. */
    static void evict(StreamWorld world, String address) {
        SimNode peer = world.sim.node("evictor");
        for (String id : world.sim.metadata().children(world.layout().instances())) {
            String path = world.layout().instance(id);
            MetaStore.Node node = world.sim.metadata().node(path);
            if (node != null && new String(node.data(), StandardCharsets.ISO_8859_1).contains(address)) {
                peer.metaStore().delete(path, MetaStore.ANY_VERSION, peer.loop("main"));
            }
        }
    }
}
