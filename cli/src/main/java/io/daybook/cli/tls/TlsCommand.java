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

/** {@code daybook tls …}: certificates. */
@Command(
        name = "tls",
        description = "Certificates for bookies, proxies and clients.",
        subcommands = {TlsCommand.Init.class})
public final class TlsCommand extends CommandGroup {
    /** How the machine that a server runs on calls itself. */
    static final List<String> LOOPBACK = List.of("localhost", "127.0.0.1", "::1");

    @Command(
            name = "init",
            description = {
                "Makes an authority in a folder, unless there is one, and certificates for the peers that are named.",
                "A peer is bookie/ID, proxy/NAME or client/NAME. '@' and a list of hosts follow those that others connect to: names or addresses, as clients are told them. Without them, only this machine finds a bookie or proxy to be who it is.",
                "Each peer gets one file with key and certificate, and needs authority.pem beside it. Keep authority-key.pem away from all of them."
            },
            footer = {"", "Example: daybook tls init certificates bookie/b1@10.0.0.11 bookie/b2@10.0.0.12 client/app"})
    static final class Init implements Callable<Integer> {
        @Parameters(index = "0", paramLabel = "DIR", description = "where the files are; made if missing")
        private Path folder = Path.of("");

        @Parameters(
                index = "1..*",
                arity = "0..*",
                paramLabel = "PEER[@HOST,…]",
                description = "such as bookie/b1@10.0.0.11 (default: client/admin)")
        private List<String> peers = new ArrayList<>();

        @Option(
                names = "--cluster",
                paramLabel = "NAME",
                defaultValue = "daybook",
                description = "name of the cluster, part of all certificates (default ${DEFAULT-VALUE})")
        private String cluster = "";

        @Option(
                names = "--days",
                paramLabel = "N",
                defaultValue = "365",
                description = "how long the certificates of peers are valid, 1 to 3650 (default ${DEFAULT-VALUE})")
        private int days;

        @Mixin
        private final OutputOptions output = new OutputOptions();

        /** A peer as it is written. */
        private record Wanted(String kind, String name, List<String> hosts) {}

        @Override
        public Integer call() {
            if (days < 1 || days > 3650) {
                throw new CommandFailure(ExitCode.USAGE, "--days is %d but must be between 1 and 3650".formatted(days));
            }
            List<Wanted> wanted = new ArrayList<>();
            for (String peer : peers.isEmpty() ? List.of("client/admin") : peers) {
                wanted.add(parse(peer));
            }
            CertificateAuthority authority = CertificateAuthority.openOrMake(folder, cluster);
            Table table = new Table("peer", "file", "until");
            for (Wanted each : wanted) {
                CertificateAuthority.Issued issued =
                        authority.issue(each.kind, each.name, each.hosts, Duration.ofDays(days));
                table.row(
                        issued.peer(), issued.file().toString(), issued.until().toString());
            }
            table.print(System.out, output.json());
            return ExitCode.OK;
        }

        private Wanted parse(String text) {
            int at = text.indexOf('@');
            String peer = at < 0 ? text : text.substring(0, at);
            PeerName known = PeerName.parse("daybook://%s/%s".formatted(cluster, peer));
            if (known == null) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "'%s' of cluster '%s' is no peer; say bookie/ID, proxy/NAME or client/NAME, with letters, digits, '.', '_', '-' and ':' only"
                                .formatted(peer, cluster));
            }
            boolean server = !known.kind().equals(PeerName.CLIENT);
            List<String> hosts = at < 0
                    ? server ? LOOPBACK : List.of()
                    : List.of(text.substring(at + 1).split(","));
            if (hosts.stream().anyMatch(host -> !host.matches("[A-Za-z0-9.:*-]+"))) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "'%s' has no list of hosts after the '@'; say names or addresses, divided by commas"
                                .formatted(text));
            }
            return new Wanted(known.kind(), known.name(), hosts);
        }
    }
}
