package io.daybook.cli.tls;

import io.daybook.base.tls.PeerName;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.CommandGroup;
import io.daybook.cli.support.ExitCode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code daybook tls …}: creates TLS certificates. */
@Command(
        name = "tls",
        description = "Creates TLS certificates for bookies, proxies, ZooKeeper servers and clients.",
        subcommands = {TlsCommand.Init.class})
public final class TlsCommand extends CommandGroup {
    /** The default host names of a server certificate: those of the local machine. */
    static final List<String> LOOPBACK = List.of("localhost", "127.0.0.1", "::1");

    @Command(
            name = "init",
            description = {
                "Issues certificates for the given peers. It first creates a certificate authority in DIR, unless there is one.",
                "A peer is bookie/ID, proxy/NAME, zookeeper/NAME or client/NAME. For a server, append '@' and the host names or addresses that clients use to connect to it. Without them, the certificate of a server is valid only for localhost.",
                "Each peer gets one file with its key and certificate, and also needs authority.pem. Do not copy authority-key.pem to any peer."
            },
            footer = {"", "Example: daybook tls init certificates bookie/b1@10.0.0.11 bookie/b2@10.0.0.12 client/app"})
    static final class Init implements Callable<Integer> {
        @Parameters(index = "0", paramLabel = "DIR", description = "directory for the certificates; created if missing")
        private Path directory = Path.of("");

        @Parameters(
                index = "1..*",
                arity = "0..*",
                paramLabel = "PEER[@HOST,…]",
                description = "a peer, such as bookie/b1@10.0.0.11 (default: client/admin)")
        private List<String> peers = new ArrayList<>();

        @Option(
                names = "--cluster",
                paramLabel = "NAME",
                defaultValue = "daybook",
                description = "name of the cluster, which is part of every certificate (default: ${DEFAULT-VALUE})")
        private String cluster = "";

        @Option(
                names = "--days",
                paramLabel = "N",
                defaultValue = "365",
                description = "validity of the peers' certificates in days, 1 to 3650 (default: ${DEFAULT-VALUE})")
        private int days;

        @Mixin
        private final OutputOptions output = new OutputOptions();

        record CertificateRow(String peer, String file, String until) {}

        /** A parsed PEER argument. */
        private record PeerRequest(String kind, String name, List<String> hosts) {}

        @Override
        public Integer call() {
            Duration validity = CertificateAuthority.validity(days);
            List<PeerRequest> requests = new ArrayList<>();
            for (String peer : peers.isEmpty() ? List.of("client/admin") : peers) {
                requests.add(parse(peer));
            }
            CertificateAuthority authority = CertificateAuthority.openOrCreate(directory, cluster);
            Table<CertificateRow> table = new Table<>(CertificateRow.class);
            for (PeerRequest each : requests) {
                CertificateAuthority.Issued issued = authority.issue(each.kind, each.name, each.hosts, validity);
                table.add(new CertificateRow(
                        issued.peer().toString(),
                        issued.file().toString(),
                        issued.until().toString()));
            }
            output.print(table);
            return ExitCode.OK;
        }

        private PeerRequest parse(String text) {
            int at = text.indexOf('@');
            String peer = at < 0 ? text : text.substring(0, at);
            PeerName peerName = PeerName.parse("daybook://%s/%s".formatted(cluster, peer));
            if (peerName == null) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "'%s' of cluster '%s' is not a valid peer; use bookie/ID, proxy/NAME, zookeeper/NAME or client/NAME, with letters, digits, '.', '_', '-' and ':' only"
                                .formatted(peer, cluster));
            }
            boolean server = !peerName.kind().equals(PeerName.CLIENT);
            List<String> hosts = at < 0
                    ? server ? LOOPBACK : List.of()
                    : List.of(text.substring(at + 1).split(","));
            if (hosts.stream().anyMatch(host -> !host.matches("[A-Za-z0-9.:*-]+"))) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "'%s' has no valid list of hosts after the '@'; use host names or addresses, separated by commas"
                                .formatted(text));
            }
            return new PeerRequest(peerName.kind(), peerName.name(), hosts);
        }
    }
}
