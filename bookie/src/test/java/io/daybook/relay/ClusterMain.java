package io.daybook.relay;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.bookie.repair.RepairBench;
import java.io.OutputStream;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Runs a ZooKeeper server and bookies in a separate process. Prints {@code ready URI ID=ADDRESS…} once they have
 * started, and exits when standard input is closed.
 */
final class ClusterMain {
    private ClusterMain() {}

    public static void main(String[] args) throws Exception {
        try (EmbeddedBookies cluster = EmbeddedBookies.start(RepairBench.idle(Integer.parseInt(args[0])))) {
            System.out.println("ready " + cluster.uri() + " "
                    + IntStream.range(0, cluster.size())
                            .mapToObj(k -> cluster.id(k) + "=" + cluster.address(k))
                            .collect(Collectors.joining(" ")));
            System.in.transferTo(OutputStream.nullOutputStream());
        }
    }
}
