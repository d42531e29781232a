package io.daybook.relay;

import io.daybook.base.seam.HostPort;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.metadata.MetadataUri;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A cluster of bookies in a separate process, with a relay for each bookie in the test's process. */
final class RelayedCluster implements AutoCloseable {
    private final JvmProcess process;
    private final MetadataUri uri;
    private final List<BookieRelay> relays = new ArrayList<>();
    // The bookie ids, in the same order as the relays.
    private final List<BookieId> bookies = new ArrayList<>();

    private RelayedCluster(JvmProcess process) throws IOException {
        this.process = process;
        String[] words = process.readResponse("ready").split(" ");
        this.uri = MetadataUri.parse(words[0]);
        for (int i = 1; i < words.length; i++) {
            String[] bookie = words[i].split("=");
            bookies.add(new BookieId(bookie[0]));
            relays.add(BookieRelay.start(HostPort.parse(bookie[1])));
        }
    }

    static RelayedCluster start(Path directory, int bookies) throws IOException {
        return new RelayedCluster(JvmProcess.start(directory, ClusterMain.class, List.of("" + bookies)));
    }

    MetadataUri uri() {
        return uri;
    }

    List<BookieRelay> relays() {
        return relays;
    }

    /** Returns the relay of the given bookie. */
    BookieRelay relay(BookieId bookie) {
        return relays.get(bookies.indexOf(bookie));
    }

    /** Starts an additional relay for each bookie. The caller must close these relays. */
    List<BookieRelay> moreRelays() {
        return relays.stream().map(relay -> BookieRelay.start(relay.bookie())).toList();
    }

    Map<HostPort, HostPort> routes() {
        return routes(relays);
    }

    static Map<HostPort, HostPort> routes(List<BookieRelay> relays) {
        Map<HostPort, HostPort> routes = new LinkedHashMap<>();
        relays.forEach(relay -> routes.put(relay.bookie(), relay.address()));
        return routes;
    }

    /** Opens a client that connects through the relays. */
    ClientSession relayed(ClientConfig config) {
        return ClientSession.open(uri, config, routes());
    }

    /** Opens a client that connects directly to the bookies. */
    ClientSession direct(ClientConfig config) {
        return ClientSession.open(uri, config, Map.of());
    }

    @Override
    public void close() throws Exception {
        relays.forEach(BookieRelay::close);
        process.close();
    }
}
