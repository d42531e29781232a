package io.daybook.relay;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Awaiting;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.transport.Buffers;
import io.netty.buffer.PooledByteBufAllocator;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A load generator that runs in a separate process. It has two clients, each with one writer that appends at a fixed
 * rate: the measured writer and a control writer.
 *
 * <p>The arguments are {@code URI ENTRIES-MAX ROUTE… ROUTE…}; the first half of the routes is for the first client. The
 * process prints {@code ledger ID} for the measured writer, and then responds to each command on standard input with
 * one line. It exits when standard input is closed. Tests control it through {@link LoadProcess}.
 */
final class LoadMain {
    // Appends per second, for each writer.
    static final int RATE = 500;
    static final int PAYLOAD = 2048;

    /** Lets a bookie fall behind by about four seconds of appends. */
    static final ClientConfig CONFIG = ClientSession.config(DataSize.mebibytes(4));

    private final LedgerWriter writer;
    // The measured load, followed by the control load.
    private final List<OpenLoopWriter> loads;
    // For each mark, the number of entries that each load had appended.
    private final List<int[]> marks = new ArrayList<>();

    private LoadMain(LedgerWriter writer, OpenLoopWriter load, OpenLoopWriter control) {
        this.writer = writer;
        this.loads = List.of(load, control);
    }

    public static void main(String[] args) throws Exception {
        MetadataUri uri = MetadataUri.parse(args[0]);
        int entriesMax = Integer.parseInt(args[1]);
        List<String> routes = Arrays.asList(args).subList(2, args.length);
        int routesPerClient = routes.size() / 2;
        try (ClientSession first = session(uri, routes.subList(0, routesPerClient));
                ClientSession second = session(uri, routes.subList(routesPerClient, 2 * routesPerClient))) {
            LedgerWriter writer = Awaiting.real(first.client().create(LedgerOptions.DEFAULT));
            LedgerWriter other = Awaiting.real(second.client().create(LedgerOptions.DEFAULT));
            System.out.println("ledger " + writer.ledger().value());
            try (OpenLoopWriter load = new OpenLoopWriter(writer, RATE, PAYLOAD, entriesMax);
                    OpenLoopWriter control = new OpenLoopWriter(other, RATE, PAYLOAD, entriesMax)) {
                new LoadMain(writer, load, control).serveCommands();
            }
        }
    }

    private static ClientSession session(MetadataUri uri, List<String> routes) {
        return ClientSession.open(uri, CONFIG, ClientSession.parseRoutes(routes));
    }

    private void serveCommands() throws Exception {
        var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            String[] words = line.split(" ");
            System.out.println(words[0] + " " + execute(words));
        }
    }

    private Object execute(String[] words) {
        return switch (words[0]) {
            case "mark" ->
                marks.add(loads.stream().mapToInt(OpenLoopWriter::appended).toArray());
            case "heap" -> heapBytes();
            case "buffers" -> bufferBytes();
            case "nanos" -> nanos(Integer.parseInt(words[1]), Integer.parseInt(words[2]), Double.parseDouble(words[3]));
            case "stop" -> loads.stream().mapToInt(OpenLoopWriter::stop).sum();
            case "failures" -> loads.stream().map(OpenLoopWriter::failure).toList();
            case "close" -> Awaiting.real(writer.close()).lastEntry();
            default -> throw new IllegalArgumentException(words[0]);
        };
    }

    /** Returns the size of the client's buffers and of the payloads, which come from another pool. */
    private static long bufferBytes() {
        return Buffers.POOL.pinnedDirectMemory() + PooledByteBufAllocator.DEFAULT.pinnedDirectMemory();
    }

    /** Returns a latency quantile of the entries that a load appended between {@code mark} and the next mark. */
    private long nanos(int load, int mark, double quantile) {
        return loads.get(load)
                .quantile(marks.get(mark)[load], marks.get(mark + 1)[load], quantile)
                .toNanos();
    }

    /**
     * Returns the heap use after a full garbage collection. The loads are paused, so that only adds to a slow bookie
     * are in flight. The figure comes from the collector, so it excludes the allocation buffers that threads reserve
     * right after the collection.
     */
    private long heapBytes() {
        loads.forEach(OpenLoopWriter::pause);
        System.gc();
        long bytes = ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getType() == MemoryType.HEAP)
                .mapToLong(pool -> pool.getCollectionUsage().getUsed())
                .sum();
        loads.forEach(OpenLoopWriter::resume);
        return bytes;
    }
}
