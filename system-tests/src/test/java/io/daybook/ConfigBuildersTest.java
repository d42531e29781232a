package io.daybook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.junit.jupiter.api.Named.named;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.daybook.base.Internal;
import io.daybook.base.config.DataSize;
import io.daybook.base.seam.HostPort;
import io.daybook.base.tls.TlsConfig;
import io.daybook.base.tls.TlsMode;
import io.daybook.base.tls.TlsSettings;
import io.daybook.bookie.gc.GcConfig;
import io.daybook.bookie.journal.JournalConfig;
import io.daybook.bookie.repair.RepairConfig;
import io.daybook.bookie.server.AdminConfig;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.bookie.server.SecurityConfig;
import io.daybook.bookie.storage.StorageConfig;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.metadata.Labels;
import io.daybook.ledger.metadata.MetadataSecurity;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.placement.PlacementConfig;
import io.daybook.ledger.placement.SpreadPlacement.Strictness;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.proxy.access.AccessConfig;
import io.daybook.proxy.client.ProxyClientConfig;
import io.daybook.proxy.owned.Limits;
import io.daybook.proxy.server.AdminSettings;
import io.daybook.proxy.server.KafkaPortConfig;
import io.daybook.proxy.server.OriginConfig;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ServerTls;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.Codec;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.Retention;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.TxidMode;
import io.daybook.stream.archive.ArchiveConfig;
import io.daybook.stream.reader.ReaderConfig;
import io.daybook.stream.writer.WriterConfig;
import io.netty.handler.ssl.ClientAuth;
import java.lang.reflect.RecordComponent;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests the configuration builders of all modules. The samples use the canonical constructors. After a component is
 * added to a configuration, this test therefore does not compile until the samples have a value for it, and then fails
 * until the builder has a setter for it.
 */
final class ConfigBuildersTest {
    private static final Path DIRECTORY = Path.of("bookie");
    private static final MetadataUri METADATA = MetadataUri.parse("zk://127.0.0.1:2181/ledgers");
    private static final List<Path> DATA = List.of(DIRECTORY.resolve("data"));

    /** For each configuration, one valid value and another that differs from it in every component. */
    static Stream<Arguments> configurations() {
        TlsConfig files = new TlsConfig(Path.of("cert"), Path.of("key"), Path.of("ca"), Path.of("password"), true);
        TlsSettings tls = new TlsSettings(TlsMode.REQUIRED, files);
        HostPort bind = new HostPort("localhost", 1);
        GcConfig gc = new GcConfig(seconds(1), seconds(2));
        RepairConfig repair = new RepairConfig(false, seconds(1), mib(1), true);
        AdminConfig admin = new AdminConfig(false, bind, List.of("admin.example"), true);
        SecurityConfig security = new SecurityConfig(tls, Path.of("rules"), "provider", true);
        JournalConfig journal = new JournalConfig(Path.of("j1"), mib(1), mib(2), mib(3), false, List.of(Path.of("j2")));
        StorageConfig storage =
                new StorageConfig(List.of(Path.of("d")), mib(3), mib(4), mib(2), mib(5), mib(6), seconds(1), 7);
        PlacementConfig placement = new PlacementConfig(PlacementConfig.Policy.ZONE_AWARE, Strictness.REQUIRE, 3);
        ReaderConfig reader = new ReaderConfig(mib(1), 2, seconds(1), seconds(2), seconds(3), 4);
        WriterConfig writer = new WriterConfig(
                mib(1), seconds(1), 3, 4, mib(2), mib(3), seconds(2), seconds(3), seconds(60), seconds(4), seconds(5));
        return Stream.of(
                pair(GcConfig.DEFAULT, gc),
                pair(RepairConfig.DEFAULT, repair),
                pair(AdminConfig.DEFAULT, admin),
                pair(SecurityConfig.OPEN, security),
                pair(JournalConfig.in(DIRECTORY), journal),
                pair(StorageConfig.builder(DATA, mib(256)).build(), storage),
                pair(
                        BookieConfig.in(DIRECTORY, METADATA, 0),
                        new BookieConfig(
                                bind,
                                "bookie.example",
                                new BookieId("first"),
                                mib(1),
                                false,
                                true,
                                true,
                                33,
                                mib(64),
                                MetadataUri.parse("zk://127.0.0.1:2181/other"),
                                seconds(1),
                                journal,
                                storage,
                                Labels.parse("zone=a"),
                                gc,
                                repair,
                                admin,
                                security)),
                pair(TlsConfig.of(Path.of("other cert"), Path.of("other ca")), files),
                pair(PlacementConfig.DEFAULT, placement),
                pair(
                        ClientConfig.DEFAULT,
                        new ClientConfig(
                                seconds(1),
                                seconds(2),
                                3,
                                mib(1),
                                mib(2),
                                mib(3),
                                seconds(3),
                                seconds(4),
                                5,
                                mib(4),
                                ClientConfig.Wire.V3,
                                placement,
                                tls,
                                33,
                                MetadataSecurity.of(files),
                                seconds(5),
                                "a")),
                pair(ReaderConfig.DEFAULT, reader),
                pair(WriterConfig.DEFAULT, writer),
                pair(
                        StreamConfig.DEFAULT,
                        new StreamConfig(
                                new Replication(1, 1, 1),
                                DigestType.CRC32,
                                Codec.NONE,
                                TxidMode.APPLICATION,
                                1,
                                mib(1),
                                seconds(1),
                                mib(2),
                                mib(3),
                                Retention.of(mib(4)),
                                true,
                                true,
                                Map.of("key", "value"),
                                CompactionPolicy.ON,
                                ArchivePolicy.ON,
                                /* retentionInherited= */ false)),
                pair(
                        NamespaceConfig.DEFAULT,
                        new NamespaceConfig(
                                "/root",
                                "name",
                                "address",
                                writer,
                                reader,
                                seconds(1),
                                4,
                                "localhost:1",
                                ArchiveConfig.DEFAULT.withMemory(mib(9)))),
                pair(
                        ProxyClientConfig.DEFAULT,
                        new ProxyClientConfig(Path.of("token"), files, seconds(1), mib(1), mib(2), seconds(2), 33)),
                pair(
                        ProxyConfig.DEFAULT,
                        new ProxyConfig(
                                bind,
                                "proxy.example",
                                Limits.idle(seconds(1)),
                                new AccessConfig(List.of(Path.of("key")), "audience", Duration.ofHours(1)),
                                new ServerTls(files, ClientAuth.REQUIRE),
                                new AdminSettings(bind, DIRECTORY, List.of()),
                                new OriginConfig(List.of("logs.example"), List.of()),
                                mib(64),
                                KafkaPortConfig.at(9092),
                                Duration.ofSeconds(7))));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("configurations")
    void toBuilderAndBuildReturnAnEqualConfiguration(Record base, Record other) throws ReflectiveOperationException {
        assertThat(call(call(base, "toBuilder"), "build")).isEqualTo(base);
        assertThat(call(call(other, "toBuilder"), "build")).isEqualTo(other);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("configurations")
    void eachSetterChangesItsOwnComponent(Record base, Record other) throws ReflectiveOperationException {
        List<RecordComponent> components = Stream.of(base.getClass().getRecordComponents())
                .filter(component -> !component.getAccessor().isAnnotationPresent(Internal.class))
                .toList();
        for (RecordComponent changed : components) {
            assertThat(call(other, changed.getName()))
                    .as("the sample of %s", changed)
                    .isNotEqualTo(call(base, changed.getName()));

            Object builder = call(base, "toBuilder");
            for (RecordComponent each : components) {
                set(builder, each, base);
            }
            set(builder, changed, other);
            Object built = call(builder, "build");

            assertThat(built).as("after setting %s", changed.getName()).isNotEqualTo(base);
            for (RecordComponent each : components) {
                assertThat(call(built, each.getName()))
                        .as("%s after setting %s", each.getName(), changed.getName())
                        .isEqualTo(call(each.equals(changed) ? other : base, each.getName()));
            }
        }
    }

    @Test
    void buildersStartFromTheDefaults() {
        assertThat(BookieConfig.builder(DIRECTORY, METADATA).build())
                .isEqualTo(BookieConfig.in(DIRECTORY, METADATA, 3181));
        assertThat(JournalConfig.builder(DIRECTORY).build()).isEqualTo(JournalConfig.in(DIRECTORY));
        assertThat(StorageConfig.builder(DATA, mib(100)).build())
                .isEqualTo(new StorageConfig(DATA, mib(40), mib(15), mib(1), mib(15), mib(1024), seconds(60), 128));
        assertThat(GcConfig.builder().build()).isEqualTo(GcConfig.DEFAULT);
        assertThat(RepairConfig.builder().build()).isEqualTo(RepairConfig.DEFAULT);
        assertThat(AdminConfig.builder().build()).isEqualTo(AdminConfig.DEFAULT);
        assertThat(SecurityConfig.builder().build()).isEqualTo(SecurityConfig.OPEN);
        assertThat(TlsConfig.builder().build()).isEqualTo(TlsSettings.OFF.files());
        assertThat(PlacementConfig.builder().build()).isEqualTo(PlacementConfig.DEFAULT);
        assertThat(ClientConfig.builder().build()).isEqualTo(ClientConfig.DEFAULT);
        assertThat(ReaderConfig.builder().build()).isEqualTo(ReaderConfig.DEFAULT);
        assertThat(WriterConfig.builder().build()).isEqualTo(WriterConfig.DEFAULT);
        assertThat(StreamConfig.builder().build()).isEqualTo(StreamConfig.DEFAULT);
        assertThat(NamespaceConfig.builder().build()).isEqualTo(NamespaceConfig.DEFAULT);
        assertThat(ProxyClientConfig.builder().build()).isEqualTo(ProxyClientConfig.DEFAULT);
        assertThat(ProxyConfig.builder().build()).isEqualTo(ProxyConfig.DEFAULT);
    }

    @Test
    void buildRejectsWhatTheConstructorRejects() {
        List<Runnable> invalid = List.of(
                BookieConfig.builder(DIRECTORY, METADATA).loops(0)::build,
                JournalConfig.builder(DIRECTORY).groupSizeMax(mib(17))::build,
                StorageConfig.builder(DATA, mib(100)).readAhead(mib(16))::build,
                GcConfig.builder().every(Duration.ZERO)::build,
                RepairConfig.builder().copyRate(mib(0))::build,
                AdminConfig.builder().names(List.of(""))::build,
                TlsConfig.builder().key(Path.of("key"))::build,
                PlacementConfig.builder().domainsMin(0)::build,
                ClientConfig.builder().windowEntries(0)::build,
                ReaderConfig.builder().stallLimit(-1)::build,
                WriterConfig.builder().inflightBatchesMax(1)::build,
                StreamConfig.builder().recordSizeMax(mib(4))::build,
                NamespaceConfig.builder().recordSegmentsMax(3)::build);

        assertThat(invalid)
                .allSatisfy(build -> assertThatIllegalArgumentException().isThrownBy(build::run));
    }

    @Test
    void acceptsDependentValuesInAnyOrder() {
        StreamConfig config = StreamConfig.builder()
                .batchSizeMax(DataSize.kibibytes(128))
                .recordSizeMax(DataSize.kibibytes(1))
                .build();

        assertThat(config.batchSizeMax()).isEqualTo(DataSize.kibibytes(128));
    }

    @Test
    void derivesUnsetBookieValues() {
        List<Path> journals = Stream.iterate(0, n -> n + 1)
                .limit(20)
                .map(n -> Path.of("journal-" + n))
                .toList();

        BookieConfig config = BookieConfig.builder(DIRECTORY, METADATA)
                .bind(new HostPort("bookie.example", 1))
                .memory(mib(100))
                .journal(JournalConfig.in(DIRECTORY).with(journals))
                .build();

        assertThat(config.advertised()).isEqualTo("bookie.example");
        assertThat(config.storage().writeCache()).isEqualTo(mib(40));
        assertThat(config.loops()).isEqualTo(20);
        assertThat(config.toBuilder().memory(mib(200)).build().storage()).isEqualTo(config.storage());
    }

    @Test
    void derivesUnsetOwnerLeaseFromFencedDeleteDelay() {
        WriterConfig explicit = WriterConfig.builder()
                .ownerLease(seconds(5))
                .fencedDeleteDelay(seconds(60))
                .build();

        assertThat(explicit.ownerLease()).isEqualTo(seconds(5));
        assertThat(explicit.toBuilder().linger(seconds(1)).build().ownerLease()).isEqualTo(seconds(5));
        assertThat(explicit.toBuilder().fencedDeleteDelay(seconds(12)).build().ownerLease())
                .isEqualTo(seconds(2));
    }

    private static Arguments pair(Record base, Record other) {
        return arguments(named(base.getClass().getSimpleName(), base), other);
    }

    private static void set(Object builder, RecordComponent component, Record from)
            throws ReflectiveOperationException {
        Object returned = builder.getClass()
                .getMethod(component.getName(), component.getType())
                .invoke(builder, call(from, component.getName()));
        assertThat(returned).isSameAs(builder);
    }

    private static Object call(Object target, String method) throws ReflectiveOperationException {
        return target.getClass().getMethod(method).invoke(target);
    }

    private static DataSize mib(int count) {
        return DataSize.mebibytes(count);
    }

    private static Duration seconds(int count) {
        return Duration.ofSeconds(count);
    }
}
