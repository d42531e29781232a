package io.daybook.ledger.metadata;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.daybook.base.seam.HostPort;
import io.daybook.fuzz.Target;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.RepairHint;
import io.daybook.ledger.metadata.identity.BookieIdentity;
import io.daybook.ledger.metadata.identity.Cookie;
import io.daybook.vectors.Vector;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;

/** Fuzz targets for the parsers of metadata nodes. */
public final class MetadataTargets {
    private static final BookieId BOOKIE = new BookieId("b1:3181");

    private MetadataTargets() {}

    public static List<Target> all() {
        List<byte[]> ledgers = data("ledger-metadata", "vectors");
        ledgers.addAll(data("ledger-metadata", "parserBehaviour"));
        List<byte[]> cookies = data("cookies", "vectors");
        Vector.file("cookies").objects("parserBehaviour").forEach(each -> cookies.add(bytes(each.text("dataText"))));
        return List.of(
                Target.of("ledger-record", MetadataTargets::ledger, MalformedMetadataException.class, ledgers),
                Target.of("layout", LayoutFormat::decode, MalformedMetadataException.class, data("layout", "vectors")),
                Target.of("cookie", MetadataTargets::cookie, MalformedMetadataException.class, cookies),
                Target.of("identity", MetadataTargets::identity, MalformedMetadataException.class, identities()),
                Target.of(
                        "service-info",
                        MetadataTargets::serviceInfo,
                        MalformedMetadataException.class,
                        data("bookie-service-info", "vectors")),
                Target.of("repair-hints", MetadataTargets::hints, MalformedMetadataException.class, hintSamples()),
                Target.of(
                        "addresses",
                        MetadataTargets::addresses,
                        IllegalArgumentException.class,
                        List.of(
                                bytes("zk+hierarchical://127.0.0.1:2181,[::1]:2182/ledgers"),
                                bytes("zk://host/a/b"),
                                bytes("zone=a, rack=r1,weight=20,x"))));
    }

    private static void ledger(byte[] input) {
        LedgerMetadata read = LedgerMetadataFormat.decode(input, 1_600_000_000_000L);
        byte[] written = LedgerMetadataFormat.encode(read);
        byte[] rewritten = LedgerMetadataFormat.encode(LedgerMetadataFormat.decode(written, 1_600_000_000_000L));
        check(Arrays.equals(written, rewritten), "a ledger's record changed from one write to the next");
    }

    private static void cookie(byte[] input) {
        Cookie read = Cookie.decode(input);
        check(Cookie.decode(read.encode()).equals(read), "a cookie came back as another");
    }

    private static void identity(byte[] input) {
        BookieIdentity read = BookieIdentity.decode(input);
        check(BookieIdentity.decode(read.encode()).equals(read), "an identity came back as another");
    }

    private static void serviceInfo(byte[] input) {
        BookieServiceInfo read = BookieServiceInfo.decode(BOOKIE, input);
        read.address();
        Labels.published(read.properties().getOrDefault(BookieServiceInfo.LABELS, ""))
                .weight(1);
        check(
                input.length == 0
                        || BookieServiceInfo.decode(BOOKIE, read.encode()).equals(read)
                        || read.encode().length == 0,
                "service info came back as another");
    }

    private static void hints(byte[] input) {
        List<RepairHint> read = RepairHintFormat.decode(input);
        check(RepairHintFormat.decode(RepairHintFormat.encode(read)).equals(read), "hints came back as others");
        List<RepairHint> joined = RepairHintFormat.merged(read, read);
        check(RepairHintFormat.decode(RepairHintFormat.encode(joined)).equals(joined), "joined hints cannot be read");
    }

    /** Passes the input to three parsers of user-written text. A rejection by one does not skip the others. */
    private static void addresses(byte[] input) {
        String text = new String(input, UTF_8);
        Labels.published(text).weight(1);
        IllegalArgumentException refused = null;
        try {
            Labels labels = Labels.parse(text);
            check(Labels.parse(labels.toString()).equals(labels), "labels '%s' came back as others", labels);
        } catch (IllegalArgumentException noLabels) {
            refused = noLabels;
        }
        try {
            HostPort address = HostPort.parse(text);
            check(HostPort.parse(address.toString()).equals(address), "address '%s' came back as another", address);
        } catch (IllegalArgumentException noAddress) {
            refused = noAddress;
        }
        MetadataUri uri = MetadataUri.parse(text);
        check(MetadataUri.parse(uri.toString()).equals(uri), "URI '%s' came back as another", uri);
        if (refused != null) {
            throw refused;
        }
    }

    private static List<byte[]> identities() {
        TreeMap<String, String> directories = new TreeMap<>();
        directories.put("/data/é", "0123");
        directories.put("/data/b", "4567");
        BookieIdentity identity = new BookieIdentity(BOOKIE, "cluster", 3, 8, directories, true);
        return List.of(identity.encode(), identity.of("/data/b").encode());
    }

    private static List<byte[]> hintSamples() {
        return List.of(RepairHintFormat.encode(
                List.of(new RepairHint(0, 1, BOOKIE, 5, 9), new RepairHint(10, 2, BOOKIE, 12, 12))));
    }

    private static List<byte[]> data(String file, String member) {
        List<byte[]> all = new ArrayList<>();
        Vector.file(file).objects(member).forEach(each -> all.add(each.hex("dataHex")));
        return all;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static void check(boolean holds, String message, Object... values) {
        if (!holds) {
            throw new AssertionError(message.formatted(values));
        }
    }
}
