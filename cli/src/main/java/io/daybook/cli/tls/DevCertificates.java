package io.daybook.cli.tls;

import io.daybook.base.error.FileReason;
import io.daybook.base.tls.PeerName;
import io.daybook.base.tls.TlsConfig;
import io.daybook.base.tls.TlsMode;
import io.daybook.base.tls.TlsSettings;
import io.daybook.bookie.disk.Layout;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.metadata.identity.BookieIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The TLS certificates of a {@code dev} cluster. They are created on first use and stored with the cluster's data. */
public final class DevCertificates {
    private static final String CLUSTER = "dev";
    private static final PeerName ADMIN_CLIENT = new PeerName(CLUSTER, PeerName.CLIENT, "admin");
    // Long, because these certificates are never renewed.
    private static final Duration VALIDITY = Duration.ofDays(3650);

    private final Path directory;
    private final CertificateAuthority authority;
    private int bookies;

    private DevCertificates(Path directory, CertificateAuthority authority) {
        this.directory = directory;
        this.authority = authority;
    }

    /** Opens or creates the certificate authority in {@code directory}, and the client certificate for CLI commands. */
    public static DevCertificates openOrCreate(Path directory) {
        DevCertificates certificates =
                new DevCertificates(directory, CertificateAuthority.openOrCreate(directory, CLUSTER));
        certificates.issueIfMissing(ADMIN_CLIENT, List.of());
        return certificates;
    }

    public Path directory() {
        return directory;
    }

    /**
     * Returns the TLS settings with which CLI commands connect to the cluster whose certificates are in
     * {@code directory}.
     */
    public static TlsSettings clientSettings(Path directory) {
        return new TlsSettings(
                TlsMode.REQUIRED,
                TlsConfig.of(
                        CertificateAuthority.fileOf(directory, ADMIN_CLIENT),
                        CertificateAuthority.certificateOf(directory)));
    }

    /**
     * Returns the TLS settings of the next bookie, and creates its certificate if necessary. The certificate contains
     * the bookie id, so a new bookie's id is chosen here, before the bookie starts.
     */
    public Map<String, String> nextBookieSettings(Layout directories) {
        bookies++;
        String id = readBookieId(Layout.identity(directories.journal()), "b" + bookies);
        PeerName peer = new PeerName(CLUSTER, PeerName.BOOKIE, id);
        issueIfMissing(peer, TlsCommand.LOOPBACK);
        Map<String, String> settings = new LinkedHashMap<>();
        for (String section : List.of("bookie.tls.", "metadata.tls.")) {
            settings.put(section + "mode", TlsMode.REQUIRED.toString());
            settings.put(
                    section + "certificate",
                    CertificateAuthority.fileOf(directory, peer).toString());
            settings.put(
                    section + "authorities",
                    CertificateAuthority.certificateOf(directory).toString());
        }
        return settings;
    }

    /** Returns the TLS files of ZooKeeper, and creates its certificate if necessary. */
    public TlsConfig zooKeeperFiles() {
        PeerName peer = new PeerName(CLUSTER, PeerName.ZOOKEEPER, "z1");
        issueIfMissing(peer, TlsCommand.LOOPBACK);
        return TlsConfig.of(
                CertificateAuthority.fileOf(directory, peer), CertificateAuthority.certificateOf(directory));
    }

    private static String readBookieId(Path identity, String defaultId) {
        try {
            return Files.exists(identity)
                    ? BookieIdentity.decode(Files.readAllBytes(identity))
                            .bookie()
                            .value()
                    : defaultId;
        } catch (IOException unreadable) {
            throw new CommandFailure(ExitCode.FAILED, "cannot read " + FileReason.of(unreadable), unreadable);
        }
    }

    private void issueIfMissing(PeerName peer, List<String> hosts) {
        if (!Files.exists(CertificateAuthority.fileOf(directory, peer))) {
            authority.issue(peer.kind(), peer.name(), hosts, VALIDITY);
        }
    }
}
