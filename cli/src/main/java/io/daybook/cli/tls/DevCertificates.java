package io.daybook.cli.tls;

import io.daybook.base.error.FileReason;
import io.daybook.base.tls.PeerName;
import io.daybook.base.tls.TlsConfig;
import io.daybook.base.tls.TlsMode;
import io.daybook.base.tls.TlsSettings;
import io.daybook.bookie.disk.Layout;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.metadata.BookieIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The certificates of a {@code dev} cluster, made when they are first needed and kept with its data. */
public final class DevCertificates {
    private static final String CLUSTER = "dev";
    private static final PeerName COMMANDS = new PeerName(CLUSTER, PeerName.CLIENT, "admin");
    private static final Duration LIFE = Duration.ofDays(3650); // nobody renews them

    private final Path folder;
    private final CertificateAuthority authority;
    private int bookies;

    private DevCertificates(Path folder, CertificateAuthority authority) {
        this.folder = folder;
        this.authority = authority;
    }

    /** Those in {@code folder}, which is made if it is missing, with one for commands. */
    public static DevCertificates in(Path folder) {
        DevCertificates certificates = new DevCertificates(folder, CertificateAuthority.openOrMake(folder, CLUSTER));
        certificates.make(COMMANDS, List.of());
        return certificates;
    }

    public Path folder() {
        return folder;
    }

    /** How commands speak to the cluster whose certificates are in {@code folder}. */
    public static TlsSettings ofCommands(Path folder) {
        return new TlsSettings(
                TlsMode.REQUIRED,
                TlsConfig.of(
                        CertificateAuthority.fileOf(folder, COMMANDS), CertificateAuthority.certificateOf(folder)));
    }

    /** Settings of the next bookie, whose directories are these. Its name stands in its certificate, so it is chosen before it starts. */
    public Map<String, String> ofBookie(Layout directories) {
        bookies++;
        String id = nameIn(Layout.identity(directories.journal()), "b" + bookies);
        PeerName peer = new PeerName(CLUSTER, PeerName.BOOKIE, id);
        make(peer, TlsCommand.LOOPBACK);
        Map<String, String> settings = new LinkedHashMap<>();
        settings.put("bookie.tls.mode", TlsMode.REQUIRED.toString());
        settings.put(
                "bookie.tls.certificate",
                CertificateAuthority.fileOf(folder, peer).toString());
        settings.put(
                "bookie.tls.authorities",
                CertificateAuthority.certificateOf(folder).toString());
        return settings;
    }

    private static String nameIn(Path identity, String otherwise) {
        try {
            return Files.exists(identity)
                    ? BookieIdentity.decode(Files.readAllBytes(identity))
                            .bookie()
                            .value()
                    : otherwise;
        } catch (IOException unreadable) {
            throw new CommandFailure(ExitCode.FAILED, "cannot read " + FileReason.of(unreadable), unreadable);
        }
    }

    private void make(PeerName peer, List<String> hosts) {
        if (!Files.exists(CertificateAuthority.fileOf(folder, peer))) {
            authority.issue(peer.kind(), peer.name(), hosts, LIFE);
        }
    }
}
