package io.daybook.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.ConfigTree;
import io.daybook.base.seam.HostPort;
import io.daybook.base.tls.TlsConfig;
import io.daybook.base.tls.TlsMode;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.cli.config.ConfigFile;
import io.daybook.cli.config.ConfigOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.client.ClientConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Tests the translation of BookKeeper configuration files. */
class StockFileTest {
    private static final String LOCAL = "advertisedAddress=127.0.0.1\n";
    private static final String TLS = LOCAL + """
            tlsProviderFactoryClass=org.apache.bookkeeper.tls.TLSContextFactory
            tlsKeyStoreType=PEM
            tlsKeyStore=/k.pem
            tlsCertificatePath=/c.pem
            tlsTrustStoreType=PEM
            tlsTrustStore=/a.pem
            """;

    @TempDir
    private Path directory;

    @Test
    void keysWithAnEquivalentTakeEffect() throws IOException {
        BookieConfig config = bookie("""
                bookiePort=4000
                bookieId=b-7
                advertisedAddress=127.0.0.1
                metadataServiceUri=zk+hierarchical://zk1:2181;zk2:2181/a/ledgers
                zkTimeout=20000
                journalDirectories=/j
                journalMaxSizeMB=1024
                journalBufferedWritesThreshold=262144
                journalMaxMemorySizeMb=32
                ledgerDirectories=/d1, /d2
                logSizeLimit=536870912
                flushInterval=30000
                dbStorage_writeCacheMaxSizeMb=512
                dbStorage_readAheadCacheMaxSizeMb=256
                dbStorage_rocksDB_blockCacheSize=268435456
                nettyMaxFrameSizeBytes=8388608
                forceReadOnlyBookie=true
                """);

        assertThat(config.bind()).isEqualTo(new HostPort("127.0.0.1", 4000));
        assertThat(config.id()).hasToString("b-7");
        assertThat(config.metadata()).hasToString("zk+hierarchical://zk1:2181,zk2:2181/a/ledgers");
        assertThat(config.sessionTimeout()).hasSeconds(20);
        assertThat(config.journal().directory()).isEqualTo(Path.of("/j"));
        assertThat(config.journal().fileSizeMax()).hasToString("1GiB");
        assertThat(config.journal().groupSizeMax()).hasToString("256KiB");
        assertThat(config.journal().queueSizeMax()).hasToString("32MiB");
        assertThat(config.storage().directories()).containsExactly(Path.of("/d1"), Path.of("/d2"));
        assertThat(config.storage().fileSizeMax()).hasToString("512MiB");
        assertThat(config.storage().flushInterval()).hasSeconds(30);
        assertThat(config.storage().writeCache()).hasToString("512MiB");
        assertThat(config.storage().readCache()).hasToString("256MiB");
        assertThat(config.storage().indexCache()).hasToString("256MiB");
        assertThat(config.memory().bytes()).isGreaterThan(768L << 20);
        assertThat(config.frameSizeMax()).hasToString("8MiB");
        assertThat(config.readOnly()).isTrue();
    }

    @Test
    void frameSizeAlsoAppliesToClients() throws IOException {
        ConfigFile opened = open(LOCAL + "nettyMaxFrameSizeBytes=5253120\n");

        assertThat(ClientConfig.from(opened.tree().section("client")).frameSizeMax())
                .hasToString("5130KiB");
    }

    @Test
    void everyKeyOfBookKeeperIsKnown() throws IOException {
        List<String> keys = new ArrayList<>();
        try (var in = StockFileTest.class.getResourceAsStream("bookkeeper-keys.txt")) {
            assertThat(in).isNotNull();
            for (String line : new String(in.readAllBytes(), StandardCharsets.UTF_8).split("\n")) {
                keys.addAll(Arrays.asList(line.split(" ")));
            }
        }
        StringBuilder file = new StringBuilder(LOCAL);
        keys.forEach(key -> file.append(key).append("=1\n"));

        ConfigFile opened = open(file.toString());

        assertThat(keys).hasSizeGreaterThan(200);
        assertThat(opened.stock()).isTrue();
        assertThat(opened.notes()).noneMatch(note -> note.contains("the key is unknown"));
        assertThat(problems(opened))
                .as("unsupported security settings, and keys for which 1 is an invalid value")
                .hasSize(7)
                .filteredOn(problem -> problem.contains("enables"))
                .hasSize(3);
    }

    @Test
    void printsOneNotePerUnsupportedKey() throws IOException {
        List<String> notes = open(LOCAL + """
                        bookiePort=4000
                        bookiePort=4001
                        gcWaitTime=900000

                        httpServerKeyStorePath=
                        bookyPort=7
                        zkServers=zk9:2181
                        metadataServiceUri=zk://zk1/ledgers
                        journalMaxSizeMB=8
                        """).notes();

        assertThat(notes).hasSize(5);
        assertThat(notes.get(0)).contains("bk_server.conf:3: bookiePort is given twice; the value on line 2 applies");
        assertThat(notes.get(1)).contains("bk_server.conf:4: gcWaitTime has no effect");
        assertThat(notes.get(2)).contains("bk_server.conf:7: bookyPort has no effect: the key is unknown");
        assertThat(notes.get(3)).contains("bk_server.conf:8: zkServers has no effect");
        assertThat(notes.get(4)).contains("bk_server.conf:10: journalMaxSizeMB is changed to 16MiB");
    }

    @Test
    void groupsKeysIgnoredForTheSameReason() throws IOException {
        List<String> notes = open(LOCAL + "httpServerPort=8080\ngcWaitTime=1000\nhttpServerHost=0.0.0.0\n")
                .notes();

        assertThat(notes).hasSize(2);
        assertThat(notes.get(0))
                .contains("bk_server.conf:2: httpServerPort, httpServerHost have no effect: bookie.admin.port and");
        assertThat(notes.get(1)).contains("bk_server.conf:3: gcWaitTime has no effect");
    }

    @Test
    void readsPropertiesAsJavaDoesInEveryEncoding() throws IOException {
        String text = "\n! d\u00e9p\u00f4t\r\nbookiePort : 40\\\r\n   01\r\njournalDirectories /d\u00e9p\u00f4t\\ 1\r\n"
                + "advertisedAddress=127.0.0.1\r\nledgerDirectories=/a,\\\r\n  /\\u0062\r\nledgerDirectories=${journalDirectories}/c\r\n";
        for (String charset : List.of("UTF-8", "ISO-8859-1", "UTF-16LE", "UTF-16BE")) {
            for (String mark : charset.startsWith("UTF") ? List.of("", "\ufeff") : List.of("")) {
                byte[] bytes = (mark + text).getBytes(Charset.forName(charset));

                BookieConfig config = bookie(ConfigFile.open(Files.write(file(), bytes), Map.of()));

                assertThat(config.bind().port()).as(charset).isEqualTo(4001);
                assertThat(config.journal().directory()).isEqualTo(Path.of("/d\u00e9p\u00f4t 1"));
                assertThat(config.storage().directories())
                        .containsExactly(Path.of("/a"), Path.of("/b"), Path.of("/d\u00e9p\u00f4t 1/c"));
            }
        }
    }

    @Test
    void legacyKeysLocateTheMetadata() throws IOException {
        String servers = LOCAL + "zkServers=zk1:2181,zk2:2181\n";

        assertThat(bookie(servers).metadata()).hasToString("zk://zk1:2181,zk2:2181/ledgers");
        assertThat(bookie(
                                servers
                                        + "zkLedgersRootPath=/x\nledgerManagerFactoryClass=org.apache.bookkeeper.meta.FlatLedgerManagerFactory\n")
                        .metadata())
                .hasToString("zk+flat://zk1:2181,zk2:2181/x");
    }

    @Test
    void listensWhereBookKeeperWould() throws IOException {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        String name = NetworkInterface.getByInetAddress(loopback).getName();

        assertThat(bookie("bookiePort=1\nlisteningInterface=" + name).bind().host())
                .isEqualTo(loopback.getHostAddress());
        BookieConfig named = bookie("bookiePort=1\nadvertisedAddress=b1.example");
        assertThat(named.bind().host()).isEqualTo("0.0.0.0");
        assertThat(named.advertised()).isEqualTo("b1.example");
        ConfigFile given =
                ConfigFile.open(Files.writeString(file(), "bookiePort=1"), Map.of("bookie.bind", "127.0.0.9"));
        assertThat(bookie(given).advertised()).isEqualTo("127.0.0.9");
        assertThat(problems(open("bookiePort=1\nlisteningInterface=nosuch0")))
                .singleElement()
                .asString()
                .contains("listeningInterface", "line 2", "nosuch0");
    }

    @Test
    void unsupportedSecuritySettingsAreErrors() throws IOException {
        for (String asked : List.of(
                "tlsProviderFactoryClass=org.apache.bookkeeper.tls.TLSContextFactory",
                "bookieAuthProviderFactoryClass=org.apache.bookkeeper.sasl.SASLBookieAuthProviderFactory",
                "zkEnableSecurity=true")) {
            Files.writeString(file(), LOCAL + asked);

            CommandOutcome.daybook("bookie", "start", "--config", file().toString())
                    .assertFailed(ExitCode.USAGE, asked.substring(0, asked.indexOf('=')), "line 2");
        }
    }

    @Test
    void tlsWithPemFilesIsTranslated() throws IOException {
        BookieConfig config = bookie(TLS);

        assertThat(config.security().tls().mode()).isEqualTo(TlsMode.COMPATIBLE);
        assertThat(config.security().tls().files())
                .isEqualTo(new TlsConfig(Path.of("/c.pem"), Path.of("/k.pem"), Path.of("/a.pem"), null, false));
        assertThat(config.security().unsafePlaintext()).isTrue();
    }

    @Test
    void rejectsClientAuthenticationThatWouldNotBeEnforced() throws IOException {
        String file =
                Files.writeString(file(), TLS + "tlsClientAuthentication=true").toString();

        CommandOutcome.daybook("config", "convert", file)
                .assertFailed(ExitCode.USAGE, "tlsClientAuthentication", "bookie.access.rules");
        assertThat(CommandOutcome.daybook("config", "check", file).out())
                .asString(StandardCharsets.UTF_8)
                .contains("tlsClientAuthentication");
        ConfigOptions options = CommandLine.populateCommand(new ConfigOptions(), file);
        assertThat(options.bookieToStart(Map.of()).security().provesClients())
                .as("an existing bookie still starts")
                .isFalse();
    }

    @Test
    void convertsClientAuthenticationTogetherWithAccessRules() throws IOException {
        String file =
                Files.writeString(file(), TLS + "tlsClientAuthentication=true").toString();

        CommandOutcome converted =
                CommandOutcome.daybook("config", "convert", file, "--set", "bookie.access.rules=/roles");

        assertThat(converted.err()).doesNotContain("tlsClientAuthentication");
        assertThat(bookie(new String(converted.out(), StandardCharsets.UTF_8))
                        .security()
                        .provesClients())
                .isTrue();
    }

    @Test
    void clientCertificatesAreOptionalWithoutTlsOrWithoutTheKey() throws IOException {
        for (String text :
                List.of(TLS, TLS + "tlsClientAuthentication=false", LOCAL + "tlsClientAuthentication=true")) {
            assertThat(open(text).requiresClientCertificates()).as(text).isFalse();
        }
    }

    @Test
    void translatesPulsarsZooKeeperUri() throws IOException {
        String prefix = LOCAL + "metadataServiceUri=metadata-store:";

        assertThat(bookie(prefix + "zk:zk1:2181;zk2:2181").metadata()).hasToString("zk://zk1:2181,zk2:2181/ledgers");
        assertThat(bookie(prefix + "zk:zk1:2181/pulsar").metadata()).hasToString("zk://zk1:2181/pulsar/ledgers");
        assertThat(problems(open(prefix + "oxia://oxia:6648/bookkeeper"))).hasSize(1);
    }

    @Test
    void detectsYamlRegardlessOfFileName() throws IOException {
        assertThat(open("bookie:\n  port: 4000\nbookiePort: 4000\n").stock()).isFalse();
        assertThat(open("bookiePort: 4000\n").stock()).isTrue();
    }

    @Test
    void conversionToYamlPreservesTheSettings() throws IOException {
        String text = LOCAL
                + "bookiePort=4000\njournalDirectories=/j: #1\nledgerDirectories=/a,/true\nuseV2WireProtocol=false\nreadTimeout=7\n";
        CommandOutcome converted = CommandOutcome.daybook(
                "config", "convert", Files.writeString(file(), text).toString());
        Path yaml = Files.write(
                directory.resolve("bookie.yaml"), converted.assertSucceeded(9).out());

        ConfigFile again = ConfigFile.open(yaml, Map.of());
        assertThat(again.stock()).isFalse();
        assertThat(bookie(again)).isEqualTo(bookie(text));
        ClientConfig client = ClientConfig.from(again.tree().section("client"));
        assertThat(client).isEqualTo(ClientConfig.from(open(text).tree().section("client")));
        assertThat(client.wire()).isEqualTo(ClientConfig.Wire.V3);
    }

    @Test
    void leavesBookKeeperDataUnchanged() throws IOException {
        Path data = directory.resolve("data");
        Files.createDirectories(data.resolve("current"));
        Files.writeString(data.resolve("current/VERSION"), "5\n");
        Files.writeString(
                file(), LOCAL + "journalDirectories=" + directory.resolve("j") + "\nledgerDirectories=" + data);

        CommandOutcome.daybook("bookie", "start", "--config", file().toString())
                .assertFailed(ExitCode.FAILED, data.toString(), "bookie by bookie");
        Files.writeString(file(), "advertisedAddress=b1.example\nledgerDirectories=" + data);
        assertThat(CommandOutcome.daybook("bookie", "start", "--config", file().toString())
                        .err())
                .contains("listening on all addresses of this machine", "without authentication or TLS");
    }

    private static List<String> problems(ConfigFile file) {
        ConfigFile.settings(file.tree());
        return file.tree().problems();
    }

    private BookieConfig bookie(String text) throws IOException {
        return bookie(open(text));
    }

    private static BookieConfig bookie(ConfigFile file) {
        ConfigTree tree = file.tree();
        BookieConfig config = BookieConfig.from(tree);
        ConfigFile.settings(tree);
        tree.check();
        return config;
    }

    private ConfigFile open(String text) throws IOException {
        return ConfigFile.open(Files.writeString(file(), text), Map.of());
    }

    private Path file() {
        return directory.resolve("bk_server.conf");
    }
}
