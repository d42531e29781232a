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
 * Translates a BookKeeper configuration file into Daybook settings, with a note for each key that has no equivalent.
 *
 * <p>As in BookKeeper, the first occurrence of a duplicate key applies, and lists of directories are concatenated.
 * Numbers outside Daybook's range are clamped to it. A key that enables an unsupported security feature is an error, so
 * that the protection is not lost silently.
 */
public final class StockConfig {
    private static final Set<String> DAYBOOK_SECTIONS = Set.of("memory", "bookie", "metadata", "client", "proxy");
    private static final Pattern REFERENCE = Pattern.compile("\\$\\{([^}$]*)}");
    // Pulsar's driver stores the metadata at /ledgers, below the optional path that follows the hosts.
    private static final Pattern PULSAR_URI = Pattern.compile("^metadata-store:zk:([^/].*?)/?$");
    private static final DataSize DEFAULT_MEMORY = DataSize.mebibytes(256);
    // The maximum number of notes, and of problems. BookKeeper has fewer keys than this.
    private static final int REMARKS_MAX = 500;

    /** Keys that translate directly. Each maps to the Daybook key and the unit of its value. */
    private static final Map<String, List<String>> DIRECT_KEYS = Map.ofEntries(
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

    /** Keys whose translation depends on other keys. */
    private static final Set<String> DEPENDENT_KEYS = Set.of(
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

    /** Legacy keys that locate the metadata if {@code metadataServiceUri} is not set. */
    private static final Set<String> LEGACY_METADATA_KEYS =
            Set.of("zkServers", "zkLedgersRootPath", "ledgerManagerFactoryClass", "ledgerManagerType");

    /** The keys of a bookie's TLS files, with their Daybook equivalents. */
    private static final Map<String, String> CERTIFICATES = Map.of(
            "tlsKeyStore", "bookie.tls.key",
            "tlsCertificatePath", "bookie.tls.certificate",
            "tlsTrustStore", "bookie.tls.authorities");

    private static final Set<String> STORE_TYPE_KEYS = Set.of("tlsKeyStoreType", "tlsTrustStoreType");

    private static final String TLS_PROVIDER_KEY = "tlsProviderFactoryClass";

    private static final String CLIENT_AUTHENTICATION_KEY = "tlsClientAuthentication";

    /** Keys that enable a security feature, with the name of that feature. */
    private static final Map<String, String> SECURITY_KEYS = Map.of(
            TLS_PROVIDER_KEY,
            "TLS",
            "bookieAuthProviderFactoryClass",
            "authentication",
            "zkEnableSecurity",
            "access control of the metadata");

    private static final Entry FIRST_LINE = new Entry("advertisedAddress", "", 1, true);

    private final Map<String, Entry> entriesByKey = new LinkedHashMap<>();
    private final Map<String, ConfigSetting> knownSettings = new HashMap<>();
    private final Map<String, Setting> settings = new LinkedHashMap<>();
    private final List<Remark> notes = new ArrayList<>();
    // The keys that have no effect, grouped by the reason.
    private final Map<String, List<Entry>> ignoredKeys = new LinkedHashMap<>();
    private final Set<Remark> problems = new LinkedHashSet<>();

    /** A Daybook setting, with the line of the file that it was translated from. */
    public record Setting(String path, List<String> values, int line) {}

    /** A message about a key, or about a comma-separated list of keys, with the line of the first one. */
    public record Remark(String key, String message, int line) {}

    private StockConfig(List<ConfigSetting> knownSettings) {
        knownSettings.forEach(setting -> this.knownSettings.put(setting.path(), setting));
    }

    /**
     * Returns whether {@code text} is a BookKeeper configuration file. Only the keys decide this, because a properties
     * file may separate keys and values with a colon, as YAML does.
     */
    public static boolean recognises(String text) {
        List<Entry> entries = PropertiesText.read(text);
        return entries.stream().anyMatch(entry -> isStock(entry.key()))
                && entries.stream().noneMatch(entry -> DAYBOOK_SECTIONS.contains(entry.key()));
    }

    private static boolean isStock(String key) {
        return DIRECT_KEYS.containsKey(key)
                || DEPENDENT_KEYS.contains(key)
                || SECURITY_KEYS.containsKey(key)
                || StockKeys.reason(key) != null;
    }

    /**
     * Translates {@code text}.
     *
     * @param knownSettings all Daybook settings, which provide the valid ranges
     * @param bindIsGiven whether the bind address is set outside the file; the advertised address then defaults to it
     */
    public static StockConfig of(String text, List<ConfigSetting> knownSettings, boolean bindIsGiven) {
        StockConfig config = new StockConfig(knownSettings);
        List<Entry> entries = PropertiesText.read(text);
        config.collect(entries);
        for (Entry entry : config.entriesByKey.values()) {
            config.translate(entry);
        }
        config.translateMetadata();
        config.translateAddress(bindIsGiven);
        config.translateTls();
        config.translateDirectories(entries);
        config.raiseMemoryForCaches();
        config.translateClientSettings();
        return config;
    }

    public List<Setting> settings() {
        return List.copyOf(settings.values());
    }

    /**
     * Returns the notes about keys that have no effect or a different effect, in the order of the file. Keys that are
     * ignored for the same reason share one note.
     */
    public List<Remark> notes() {
        Stream<Remark> ignoredKeyNotes = ignoredKeys.entrySet().stream().map(each -> {
            List<Entry> entries = each.getValue();
            String keys = entries.stream().limit(REMARKS_MAX).map(Entry::key).collect(Collectors.joining(", "));
            String verb = entries.size() == 1 ? "has" : "have";
            return new Remark(
                    keys,
                    "%s no effect: %s".formatted(verb, each.getKey()),
                    entries.get(0).line());
        });
        return Stream.concat(notes.stream(), ignoredKeyNotes)
                .sorted(Comparator.comparingInt(Remark::line))
                .toList();
    }

    public List<Remark> problems() {
        return List.copyOf(problems);
    }

    /** Returns whether the file enables TLS and demands a certificate from clients, which {@link #settings} do not. */
    public boolean requiresClientCertificates() {
        return enablesTls()
                && !Set.of("false", "no", "off")
                        .contains(value(CLIENT_AUTHENTICATION_KEY, "false").toLowerCase(Locale.ROOT));
    }

    // ---- independent keys

    private void collect(List<Entry> entries) {
        for (Entry entry : entries) {
            if (!entry.readable()) {
                problem(entry, "has a malformed \\u escape; write the character itself, or \\\\ for a backslash");
            } else if (!entry.key().isEmpty() && !entry.value().isEmpty()) {
                // Empty values are skipped, because BookKeeper's files list keys without setting them.
                Entry before = entriesByKey.putIfAbsent(entry.key(), entry);
                if (before != null && !before.value().equals(entry.value()) && !isList(entry.key())) {
                    note(entry, "is given twice; the value on line %d applies".formatted(before.line()));
                }
            }
        }
        entriesByKey.replaceAll(
                (key, entry) -> new Entry(key, expandReferences(entry, entry.value()), entry.line(), true));
    }

    private static boolean isList(String key) {
        return key.equals("journalDirectories") || key.equals("ledgerDirectories");
    }

    /**
     * Expands the <code>${…}</code> references in {@code value} to other keys, environment variables and system
     * properties.
     */
    private String expandReferences(Entry entry, String value) {
        return REFERENCE.matcher(value).replaceAll(found -> {
            String name = found.group(1);
            String referred = name.startsWith("env:")
                    ? System.getenv(name.substring(4))
                    : name.startsWith("sys:")
                            ? System.getProperty(name.substring(4))
                            : entriesByKey.containsKey(name)
                                    ? entriesByKey.get(name).value()
                                    : null;
            if (referred == null || referred.contains("${")) {
                problem(entry, "refers to ${%s}, which is not set here; write the value itself".formatted(name));
                return "";
            }
            return Matcher.quoteReplacement(referred);
        });
    }

    private void translate(Entry entry) {
        String key = entry.key();
        List<String> counterpart = DIRECT_KEYS.get(key);
        String protection = SECURITY_KEYS.get(key);
        String reason = StockKeys.reason(key);
        if (enablesTls()
                && (key.equals(TLS_PROVIDER_KEY) || CERTIFICATES.containsKey(key) || STORE_TYPE_KEYS.contains(key))) {
            // These keys are translated together in translateTls().
            return;
        }
        if (enablesTls() && key.equals(CLIENT_AUTHENTICATION_KEY)) {
            // The caller enforces this key; see requiresClientCertificates().
            return;
        }
        if (counterpart != null) {
            put(entry, counterpart.get(0), entry.value(), counterpart.get(1));
        } else if (protection != null) {
            if (Set.of("false", "null").contains(entry.value().toLowerCase(Locale.ROOT))) {
                note(entry, "has no effect: Daybook does not configure %s with this key".formatted(protection));
            } else {
                problem(
                        entry,
                        "enables %s in a form that Daybook does not support; restrict access by other means, and remove the line to start without it"
                                .formatted(protection));
            }
        } else if (reason != null) {
            if (has("metadataServiceUri") || !LEGACY_METADATA_KEYS.contains(key)) {
                ignoredKeys.computeIfAbsent(reason, unused -> new ArrayList<>()).add(entry);
            }
        } else if (!DEPENDENT_KEYS.contains(key)) {
            note(entry, "has no effect: the key is unknown; check its spelling");
        }
    }

    /** Sets {@code path} to {@code number} with its unit, clamped to the setting's range. */
    private void put(Entry entry, String path, String number, String unit) {
        ConfigSetting setting = knownSettings.get(path);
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
                note(entry, "has no effect: in Daybook, %s does not disable the feature".formatted(number));
                return;
            }
            value = kind.equals("size")
                    ? DataSize.parse(value).toString()
                    : kind.equals("duration") ? Durations.format(Durations.parse(value)) : value;
            if (setting != null && !path.equals("bookie.port")) {
                value = clamp(entry, value, setting, parse);
            }
        } catch (IllegalArgumentException malformed) {
            problem(entry, "is '%s' but must be a whole number".formatted(number));
            return;
        }
        settings.put(path, new Setting(path, List.of(value), entry.line()));
        if (path.startsWith("client.")) {
            note(entry, "is the client setting %s; a bookie does not use it".formatted(path));
        }
    }

    // A setting's bounds have the same type as its value.
    @SuppressWarnings("unchecked")
    private String clamp(
            Entry entry, String value, ConfigSetting setting, Function<String, ? extends Comparable<?>> parse) {
        Comparable<Object> given = (Comparable<Object>) parse.apply(value);
        String nearest = setting.min() != null && given.compareTo(parse.apply(setting.min())) < 0
                ? setting.min()
                : setting.max() != null && given.compareTo(parse.apply(setting.max())) > 0 ? setting.max() : value;
        if (!nearest.equals(value)) {
            note(entry, "is changed to %s, the nearest value that %s allows".formatted(nearest, setting.path()));
        }
        return nearest;
    }

    // ---- keys that depend on each other

    private void translateMetadata() {
        Entry uri = entriesByKey.get("metadataServiceUri");
        Entry servers = entriesByKey.get("zkServers");
        if (uri != null) {
            set("metadata.uri", uri, List.of(PULSAR_URI.matcher(uri.value()).replaceFirst("zk://$1/ledgers")));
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

    private boolean enablesTls() {
        return value(TLS_PROVIDER_KEY, "").endsWith(".TLSContextFactory");
    }

    /**
     * Translates the TLS settings. As in BookKeeper, a connection starts in plaintext and the client upgrades it to
     * TLS.
     */
    private void translateTls() {
        if (!enablesTls()) {
            return;
        }
        Entry providerEntry = Objects.requireNonNull(entriesByKey.get(TLS_PROVIDER_KEY));
        boolean pem =
                STORE_TYPE_KEYS.stream().allMatch(form -> value(form, "JKS").equalsIgnoreCase("PEM"));
        if (!pem || !entriesByKey.keySet().containsAll(CERTIFICATES.keySet())) {
            problem(
                    providerEntry,
                    "enables TLS, for which Daybook needs PEM files; convert the files, set tlsKeyStoreType and tlsTrustStoreType to PEM, and set tlsKeyStore, tlsCertificatePath and tlsTrustStore to their paths");
            return;
        }
        set("bookie.tls.mode", providerEntry, List.of("compatible"));
        CERTIFICATES.forEach((key, path) -> {
            Entry entry = Objects.requireNonNull(entriesByKey.get(key));
            set(path, entry, List.of(entry.value()));
        });
    }

    private void translateAddress(boolean bindIsGiven) {
        String advertised = value("advertisedAddress", "");
        Entry source = entriesByKey.getOrDefault(
                "advertisedAddress",
                entriesByKey.getOrDefault("listeningInterface", entriesByKey.getOrDefault("bookiePort", FIRST_LINE)));
        // By default, BookKeeper accepts any client in plaintext.
        set("bookie.unsafe-plaintext", source, List.of("true"));
        if (bindIsGiven) {
            if (!advertised.isEmpty()) {
                set("bookie.advertised", source, List.of(advertised));
            }
            return;
        }
        try {
            StockAddress address = StockAddress.choose(new StockAddress.AddressSettings(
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
            problem(entriesByKey.getOrDefault("listeningInterface", source), String.valueOf(unusable.getMessage()));
        }
    }

    private void translateDirectories(List<Entry> entries) {
        String key = has("journalDirectories") ? "journalDirectories" : "journalDirectory";
        List<String> journals = listValues(entries, key);
        if (!journals.isEmpty()) {
            set("bookie.journal.directory", Objects.requireNonNull(entriesByKey.get(key)), journals);
        }
        List<String> data = listValues(entries, "ledgerDirectories");
        if (!data.isEmpty()) {
            set("bookie.storage.directories", Objects.requireNonNull(entriesByKey.get("ledgerDirectories")), data);
        }
    }

    private List<String> listValues(List<Entry> entries, String key) {
        return entries.stream()
                .filter(entry -> entry.readable() && entry.key().equals(key))
                .flatMap(entry ->
                        Arrays.stream(expandReferences(entry, entry.value()).split(",")))
                .map(String::strip)
                .filter(directory -> !directory.isEmpty())
                .distinct()
                .toList();
    }

    /**
     * Raises the {@code memory} setting if the configured caches exceed their default sizes. The caches are part of
     * {@code memory}, so the excess is added to it.
     */
    private void raiseMemoryForCaches() {
        long extraBytes = 0;
        int line = 0;
        for (String cache : List.of("bookie.storage.write-cache", "bookie.storage.read-cache")) {
            Setting setting = settings.get(cache);
            ConfigSetting daybookSetting = knownSettings.get(cache);
            if (setting != null && daybookSetting != null && daybookSetting.byDefault() != null) {
                long wanted = DataSize.parse(setting.values().get(0)).bytes();
                extraBytes += Math.max(
                        0, wanted - DataSize.parse(daybookSetting.byDefault()).bytes());
                line = setting.line();
            }
        }
        if (extraBytes > 0) {
            long mebibytes = (DEFAULT_MEMORY.bytes() + extraBytes + (1 << 20) - 1) >> 20;
            settings.put(
                    "memory",
                    new Setting("memory", List.of(DataSize.mebibytes(mebibytes).toString()), line));
        }
    }

    private void translateClientSettings() {
        // One key limits the frames of both sides. Commands that use this file must be able to read the largest
        // entries.
        Setting frameSize = settings.get("bookie.frame-size-max");
        if (frameSize != null) {
            String path = "client.frame-size-max";
            settings.put(path, new Setting(path, frameSize.values(), frameSize.line()));
        }
        Entry timeout = entriesByKey.get("readTimeout");
        if (timeout != null) {
            for (String path : List.of("client.add-timeout", "client.read-timeout")) {
                if (!settings.containsKey(path)) {
                    put(timeout, path, timeout.value(), "s");
                }
            }
        }
        putClientSetting("useV2WireProtocol", "client.wire", isTrue("useV2WireProtocol") ? "v2" : "v3");
        String policy = value("ensemblePlacementPolicy", "");
        putClientSetting(
                "ensemblePlacementPolicy",
                "client.placement.policy",
                policy.contains("Rackaware")
                        ? "rack-aware"
                        : policy.contains("Zoneaware") || policy.contains("RegionAware") ? "zone-aware" : "random");
        putClientSetting(
                "enforceMinNumRacksPerWriteQuorum",
                "client.placement.strictness",
                isTrue("enforceMinNumRacksPerWriteQuorum") ? "require" : "prefer");
    }

    private void putClientSetting(String key, String path, String value) {
        Entry entry = entriesByKey.get(key);
        if (entry != null) {
            put(entry, path, value, "");
        }
    }

    // ---- helpers

    private boolean has(String key) {
        return entriesByKey.containsKey(key);
    }

    private boolean isTrue(String key) {
        return value(key, "").equalsIgnoreCase("true");
    }

    private String value(String key, String defaultValue) {
        Entry entry = entriesByKey.get(key);
        return entry == null ? defaultValue : entry.value();
    }

    private void set(String path, Entry entry, List<String> values) {
        settings.put(path, new Setting(path, values, entry.line()));
    }

    private void note(Entry entry, String message) {
        if (notes.size() < REMARKS_MAX) {
            notes.add(new Remark(entry.key(), message, entry.line()));
        }
    }

    private void problem(Entry entry, String message) {
        if (problems.size() < REMARKS_MAX) {
            problems.add(new Remark(entry.key(), message, entry.line()));
        }
    }
}
