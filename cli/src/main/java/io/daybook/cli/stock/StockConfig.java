package io.daybook.cli.stock;

import io.daybook.base.config.ConfigSetting;
import io.daybook.base.config.DataSize;
import io.daybook.base.config.Durations;
import io.daybook.cli.stock.PropertiesText.Entry;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A configuration file of BookKeeper in terms of ours: the settings it stands for, and a note for everything else that it sets.
 *
 * <p>Where a key is given twice, the first counts, and lists of directories are joined, as in BookKeeper. Numbers that are out of our bounds are taken as the
 * nearest possible. Keys that ask for protection which there is not here are problems: they must not lose their effect in silence.
 */
public final class StockConfig {
    private static final Set<String> OURS = Set.of("memory", "bookie", "metadata", "client", "proxy");
    private static final Pattern REFERENCE = Pattern.compile("\\$\\{([^}$]*)}");
    private static final DataSize MEMORY = DataSize.mebibytes(256);
    private static final int REMARKS_MAX = 500; // of each kind; BookKeeper has fewer keys

    /** Keys whose value only needs a unit: our key, then the unit. */
    private static final Map<String, List<String>> PLAIN = Map.ofEntries(
            Map.entry("bookiePort", List.of("bookie.port", "")),
            Map.entry("bookieId", List.of("bookie.id", "")),
            Map.entry("forceReadOnlyBookie", List.of("bookie.read-only", "")),
            Map.entry("zkTimeout", List.of("metadata.session-timeout", "ms")),
            Map.entry("journalMaxSizeMB", List.of("bookie.journal.file-size-max", "MiB")),
            Map.entry("journalBufferedWritesThreshold", List.of("bookie.journal.group-size-max", "B")),
            Map.entry("journalMaxMemorySizeMb", List.of("bookie.journal.queue-size-max", "MiB")),
            Map.entry("logSizeLimit", List.of("bookie.storage.file-size-max", "B")),
            Map.entry("flushInterval", List.of("bookie.storage.flush-interval", "ms")),
            Map.entry("dbStorage_rocksDB_blockCacheSize", List.of("bookie.storage.index-cache", "B")),
            Map.entry("dbStorage_writeCacheMaxSizeMb", List.of("bookie.storage.write-cache", "MiB")),
            Map.entry("dbStorage_readAheadCacheBatchBytesSize", List.of("bookie.storage.read-ahead", "B")),
            Map.entry("dbStorage_readAheadCacheMaxSizeMb", List.of("bookie.storage.read-cache", "MiB")),
            Map.entry("autoRecoveryDaemonEnabled", List.of("bookie.repair.enabled", "")),
            Map.entry("lostBookieRecoveryDelay", List.of("bookie.repair.lost-after", "s")),
            Map.entry("nettyMaxFrameSizeBytes", List.of("bookie.frame-size-max", "B")),
            Map.entry("addEntryTimeoutSec", List.of("client.add-timeout", "s")),
            Map.entry("readEntryTimeoutSec", List.of("client.read-timeout", "s")),
            Map.entry("speculativeReadTimeout", List.of("client.hedge-delay", "ms")),
            Map.entry("bookieQuarantineTimeSeconds", List.of("client.quarantine", "s")),
            Map.entry("maxNumEnsembleChanges", List.of("client.ensemble-changes-max", "")),
            Map.entry("minNumRacksPerWriteQuorum", List.of("client.placement.domains-min", "")));

    /** Keys that are looked at together with others. */
    private static final Set<String> TOGETHER = Set.of(
            "metadataServiceUri",
            "advertisedAddress",
            "listeningInterface",
            "useHostNameAsBookieID",
            "useShortHostName",
            "allowLoopback",
            "journalDirectories",
            "journalDirectory",
            "ledgerDirectories",
            "readTimeout",
            "useV2WireProtocol",
            "ensemblePlacementPolicy",
            "enforceMinNumRacksPerWriteQuorum");

    /** Keys that say where the ledgers are if {@code metadataServiceUri} does not. */
    private static final Set<String> OLD_METADATA =
            Set.of("zkServers", "zkLedgersRootPath", "ledgerManagerFactoryClass", "ledgerManagerType");

    /** Keys that say which certificates a bookie has; those with a counterpart, and those that say of what form the files are. */
    private static final Map<String, String> CERTIFICATES = Map.of(
            "tlsKeyStore", "bookie.tls.key",
            "tlsCertificatePath", "bookie.tls.certificate",
            "tlsTrustStore", "bookie.tls.authorities");

    private static final Set<String> CERTIFICATE_FORMS = Set.of("tlsKeyStoreType", "tlsTrustStoreType");

    private static final String TLS = "tlsProviderFactoryClass";

    /** Keys that ask for protection, with what they ask for. */
    private static final Map<String, String> PROTECTION = Map.of(
            TLS,
            "TLS",
            "bookieAuthProviderFactoryClass",
            "authentication",
            "zkEnableSecurity",
            "access control of the metadata");

    private static final Entry START = new Entry("advertisedAddress", "", 1, true);

    private final Map<String, Entry> first = new LinkedHashMap<>();
    private final Map<String, ConfigSetting> known = new HashMap<>();
    private final Map<String, Setting> settings = new LinkedHashMap<>();
    private final List<Remark> notes = new ArrayList<>();
    private final Map<String, List<Entry>> idle = new LinkedHashMap<>(); // keys without a counterpart, by the reason
    private final Set<Remark> problems = new LinkedHashSet<>();

    /** A setting of ours, and the line that it comes from. */
    public record Setting(String path, List<String> values, int line) {}

    /** A sentence about a key, or about several with commas between them, and the line where the first stands. */
    public record Remark(String key, String sentence, int line) {}

    private StockConfig(List<ConfigSetting> known) {
        known.forEach(setting -> this.known.put(setting.path(), setting));
    }

    /** Whether {@code text} is such a file: by the keys that stand in it, whatever its name and whether they are followed by {@code =} or a colon. */
    public static boolean recognises(String text) {
        List<Entry> entries = PropertiesText.read(text);
        return entries.stream().anyMatch(entry -> isStock(entry.key()))
                && entries.stream().noneMatch(entry -> OURS.contains(entry.key()));
    }

    private static boolean isStock(String key) {
        return PLAIN.containsKey(key)
                || TOGETHER.contains(key)
                || PROTECTION.containsKey(key)
                || StockKeys.reason(key) != null;
    }

    /**
     * What {@code text} says.
     *
     * @param known all settings there are, for their bounds
     * @param bindIsGiven whether the address to listen on is set elsewhere; then the one that clients are told follows it unless the file names one
     */
    public static StockConfig of(String text, List<ConfigSetting> known, boolean bindIsGiven) {
        StockConfig config = new StockConfig(known);
        List<Entry> entries = PropertiesText.read(text);
        config.collect(entries);
        for (Entry entry : config.first.values()) {
            config.take(entry);
        }
        config.metadata();
        config.address(bindIsGiven);
        config.tls();
        config.directories(entries);
        config.memory();
        config.client();
        return config;
    }

    public List<Setting> settings() {
        return List.copyOf(settings.values());
    }

    /** What has no effect, or another than expected; in the order of the file. Keys with the same reason share a note, at the first of them. */
    public List<Remark> notes() {
        Stream<Remark> without = idle.entrySet().stream().map(each -> {
            List<Entry> entries = each.getValue();
            String keys = entries.stream().limit(REMARKS_MAX).map(Entry::key).collect(Collectors.joining(", "));
            String verb = entries.size() == 1 ? "has" : "have";
            return new Remark(
                    keys,
                    "%s no effect: %s".formatted(verb, each.getKey()),
                    entries.get(0).line());
        });
        return Stream.concat(notes.stream(), without)
                .sorted(Comparator.comparingInt(Remark::line))
                .toList();
    }

    public List<Remark> problems() {
        return List.copyOf(problems);
    }

    // ---- one key after the other

    private void collect(List<Entry> entries) {
        for (Entry entry : entries) {
            if (!entry.readable()) {
                problem(entry, "has a malformed \\u escape; write the character itself, or \\\\ for a backslash");
            } else if (!entry.key().isEmpty()
                    && !entry.value().isEmpty()) { // BookKeeper's files name keys that are not set
                Entry before = first.putIfAbsent(entry.key(), entry);
                if (before != null && !before.value().equals(entry.value()) && !isList(entry.key())) {
                    note(entry, "is given twice; line %d counts".formatted(before.line()));
                }
            }
        }
        first.replaceAll((key, entry) -> new Entry(key, filledIn(entry, entry.value()), entry.line(), true));
    }

    private static boolean isList(String key) {
        return key.equals("journalDirectories") || key.equals("ledgerDirectories");
    }

    /** {@code value} with what <code>${…}</code> refers to: another key, a variable of the environment or a property of the system. */
    private String filledIn(Entry entry, String value) {
        return REFERENCE.matcher(value).replaceAll(found -> {
            String name = found.group(1);
            String referred = name.startsWith("env:")
                    ? System.getenv(name.substring(4))
                    : name.startsWith("sys:")
                            ? System.getProperty(name.substring(4))
                            : first.containsKey(name) ? first.get(name).value() : null;
            if (referred == null || referred.contains("${")) {
                problem(entry, "refers to ${%s}, which is not set here; write the value itself".formatted(name));
                return "";
            }
            return Matcher.quoteReplacement(referred);
        });
    }

    private void take(Entry entry) {
        String key = entry.key();
        List<String> counterpart = PLAIN.get(key);
        String protection = PROTECTION.get(key);
        String reason = StockKeys.reason(key);
        if (asksForTls() && (key.equals(TLS) || CERTIFICATES.containsKey(key) || CERTIFICATE_FORMS.contains(key))) {
            return; // looked at together
        }
        if (counterpart != null) {
            put(entry, counterpart.get(0), entry.value(), counterpart.get(1));
        } else if (protection != null) {
            if (Set.of("false", "null").contains(entry.value().toLowerCase(Locale.ROOT))) {
                note(entry, "has no effect: there is no %s here".formatted(protection));
            } else {
                problem(
                        entry,
                        "asks for %s, which this version does not have; keep strangers out by the network, and remove the line to start without"
                                .formatted(protection));
            }
        } else if (reason != null) {
            if (has("metadataServiceUri") || !OLD_METADATA.contains(key)) {
                idle.computeIfAbsent(reason, first -> new ArrayList<>()).add(entry);
            }
        } else if (!TOGETHER.contains(key)) {
            note(entry, "has no effect: no such key is known; check how it is written");
        }
    }

    /** Gives {@code path} a value with its unit, in our bounds. */
    private void put(Entry entry, String path, String number, String unit) {
        ConfigSetting setting = known.get(path);
        String kind = setting == null ? "" : setting.kind();
        Function<String, ? extends Comparable<?>> parse = switch (kind) {
            case "size" -> DataSize::parse;
            case "duration" -> Durations::parse;
            case "number" -> Long::parseLong;
            default -> Function.identity();
        };
        String value = number + unit;
        try {
            boolean negative = !unit.isEmpty() && number.startsWith("-");
            if (negative || (number.equals("0") && !unit.isEmpty())) {
                note(entry, "has no effect: %s switches nothing off here".formatted(number));
                return;
            }
            value = kind.equals("size")
                    ? DataSize.parse(value).toString()
                    : kind.equals("duration") ? Durations.format(Durations.parse(value)) : value;
            if (setting != null && !path.equals("bookie.port")) {
                value = bounded(entry, value, setting, parse);
            }
        } catch (IllegalArgumentException malformed) {
            problem(entry, "is '%s' but must be a whole number".formatted(number));
            return;
        }
        settings.put(path, new Setting(path, List.of(value), entry.line()));
        if (path.startsWith("client.")) {
            note(entry, "is for clients, as %s; a bookie does not use it".formatted(path));
        }
    }

    @SuppressWarnings("unchecked") // a setting's bounds are of its own kind
    private String bounded(
            Entry entry, String value, ConfigSetting setting, Function<String, ? extends Comparable<?>> parse) {
        Comparable<Object> given = (Comparable<Object>) parse.apply(value);
        String nearest = setting.min() != null && given.compareTo(parse.apply(setting.min())) < 0
                ? setting.min()
                : setting.max() != null && given.compareTo(parse.apply(setting.max())) > 0 ? setting.max() : value;
        if (!nearest.equals(value)) {
            note(entry, "is taken as %s, the nearest that %s can be".formatted(nearest, setting.path()));
        }
        return nearest;
    }

    // ---- keys that belong together

    private void metadata() {
        Entry uri = first.get("metadataServiceUri");
        Entry servers = first.get("zkServers");
        if (uri != null) {
            set("metadata.uri", uri, List.of(uri.value()));
        } else if (servers != null) {
            String layout = value("ledgerManagerFactoryClass", value("ledgerManagerType", "null"))
                    .replaceFirst(".*\\.", "")
                    .replaceFirst("LedgerManagerFactory$", "")
                    .toLowerCase(Locale.ROOT);
            String root = value("zkLedgersRootPath", "/ledgers");
            set(
                    "metadata.uri",
                    servers,
                    List.of("zk+" + layout + "://" + servers.value().replace(" ", "") + root));
        }
    }

    private boolean asksForTls() {
        return value(TLS, "").endsWith(".TLSContextFactory");
    }

    /** As BookKeeper has it: a connection begins in clear, and changes to TLS when the client asks for it. */
    private void tls() {
        if (!asksForTls()) {
            return;
        }
        Entry asked = Objects.requireNonNull(first.get(TLS));
        boolean pem =
                CERTIFICATE_FORMS.stream().allMatch(form -> value(form, "JKS").equalsIgnoreCase("PEM"));
        if (!pem || !first.keySet().containsAll(CERTIFICATES.keySet())) {
            problem(
                    asked,
                    "asks for TLS, which takes files in PEM here; convert them, and set tlsKeyStoreType and tlsTrustStoreType to PEM, and tlsKeyStore, tlsCertificatePath and tlsTrustStore to the files");
            return;
        }
        set("bookie.tls.mode", asked, List.of("compatible"));
        CERTIFICATES.forEach((key, path) -> {
            Entry entry = Objects.requireNonNull(first.get(key));
            set(path, entry, List.of(entry.value()));
        });
    }

    private void address(boolean bindIsGiven) {
        String advertised = value("advertisedAddress", "");
        Entry source = first.getOrDefault(
                "advertisedAddress", first.getOrDefault("listeningInterface", first.getOrDefault("bookiePort", START)));
        set("bookie.unsafe-plaintext", source, List.of("true")); // BookKeeper serves whoever reaches it
        if (bindIsGiven) {
            if (!advertised.isEmpty()) {
                set("bookie.advertised", source, List.of(advertised));
            }
            return;
        }
        try {
            StockAddress address = StockAddress.choose(new StockAddress.Wanted(
                    advertised,
                    value("listeningInterface", ""),
                    isTrue("useHostNameAsBookieID"),
                    isTrue("useShortHostName"),
                    isTrue("allowLoopback")));
            set("bookie.bind", source, List.of(address.bind()));
            set("bookie.advertised", source, List.of(address.advertised()));
            if (address.note() != null) {
                notes.add(new Remark("", address.note(), source.line()));
            }
        } catch (IllegalArgumentException unusable) {
            problem(first.getOrDefault("listeningInterface", source), String.valueOf(unusable.getMessage()));
        }
    }

    private void directories(List<Entry> entries) {
        String key = has("journalDirectories") ? "journalDirectories" : "journalDirectory";
        List<String> journals = all(entries, key);
        if (!journals.isEmpty()) {
            set("bookie.journal.directory", Objects.requireNonNull(first.get(key)), journals);
        }
        List<String> data = all(entries, "ledgerDirectories");
        if (!data.isEmpty()) {
            set("bookie.storage.directories", Objects.requireNonNull(first.get("ledgerDirectories")), data);
        }
    }

    private List<String> all(List<Entry> entries, String key) {
        return entries.stream()
                .filter(entry -> entry.readable() && entry.key().equals(key))
                .flatMap(entry -> Arrays.stream(filledIn(entry, entry.value()).split(",")))
                .map(String::strip)
                .filter(directory -> !directory.isEmpty())
                .distinct()
                .toList();
    }

    /** Caches lie within the memory of a bookie: it grows by what they take beyond their defaults. */
    private void memory() {
        long more = 0;
        int line = 0;
        for (String cache : List.of("bookie.storage.write-cache", "bookie.storage.read-cache")) {
            Setting setting = settings.get(cache);
            ConfigSetting ours = known.get(cache);
            if (setting != null && ours != null && ours.byDefault() != null) {
                long wanted = DataSize.parse(setting.values().get(0)).bytes();
                more += Math.max(0, wanted - DataSize.parse(ours.byDefault()).bytes());
                line = setting.line();
            }
        }
        if (more > 0) {
            long mebibytes = (MEMORY.bytes() + more + (1 << 20) - 1) >> 20;
            settings.put(
                    "memory",
                    new Setting("memory", List.of(DataSize.mebibytes(mebibytes).toString()), line));
        }
    }

    private void client() {
        Entry timeout = first.get("readTimeout");
        if (timeout != null) {
            for (String path : List.of("client.add-timeout", "client.read-timeout")) {
                if (!settings.containsKey(path)) {
                    put(timeout, path, timeout.value(), "s");
                }
            }
        }
        forClients("useV2WireProtocol", "client.wire", isTrue("useV2WireProtocol") ? "v2" : "v3");
        String policy = value("ensemblePlacementPolicy", "");
        forClients(
                "ensemblePlacementPolicy",
                "client.placement.policy",
                policy.contains("Rackaware")
                        ? "rack-aware"
                        : policy.contains("Zoneaware") || policy.contains("RegionAware") ? "zone-aware" : "random");
        forClients(
                "enforceMinNumRacksPerWriteQuorum",
                "client.placement.strictness",
                isTrue("enforceMinNumRacksPerWriteQuorum") ? "require" : "prefer");
    }

    private void forClients(String key, String path, String value) {
        Entry entry = first.get(key);
        if (entry != null) {
            put(entry, path, value, "");
        }
    }

    // ---- small parts

    private boolean has(String key) {
        return first.containsKey(key);
    }

    private boolean isTrue(String key) {
        return value(key, "").equalsIgnoreCase("true");
    }

    private String value(String key, String otherwise) {
        Entry entry = first.get(key);
        return entry == null ? otherwise : entry.value();
    }

    private void set(String path, Entry entry, List<String> values) {
        settings.put(path, new Setting(path, values, entry.line()));
    }

    private void note(Entry entry, String sentence) {
        if (notes.size() < REMARKS_MAX) {
            notes.add(new Remark(entry.key(), sentence, entry.line()));
        }
    }

    private void problem(Entry entry, String sentence) {
        if (problems.size() < REMARKS_MAX) {
            problems.add(new Remark(entry.key(), sentence, entry.line()));
        }
    }
}
