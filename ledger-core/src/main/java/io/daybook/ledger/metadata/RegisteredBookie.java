package io.daybook.ledger.metadata;

import io.daybook.base.Internal;
import io.daybook.base.seam.HostPort;
import io.daybook.ledger.BookieId;
import java.util.Collections;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A bookie that is registered, and so said to be up.
 *
 * @param id its name in metadata
 * @param address where ledger clients connect; null if it published nothing usable
 * @param readOnly whether it takes no new ledgers
 * @param properties everything it published, by key
 * @param admin where its admin server listens; null if it has none
 * @hidden
 */
@Internal
public record RegisteredBookie(
        BookieId id,
        @Nullable HostPort address,
        boolean readOnly,
        SortedMap<String, String> properties,
        @Nullable HostPort admin) {

    public RegisteredBookie {
        properties = Collections.unmodifiableSortedMap(new TreeMap<>(properties));
    }

    /** Without an admin server. */
    public RegisteredBookie(
            BookieId id, @Nullable HostPort address, boolean readOnly, SortedMap<String, String> properties) {
        this(id, address, readOnly, properties, null);
    }

    static RegisteredBookie of(BookieId id, boolean readOnly, BookieServiceInfo info) {
        return new RegisteredBookie(id, info.address(), readOnly, info.properties(), info.admin());
    }

    /** What it can do beyond stock; empty for a stock bookie. */
    public Set<String> features() {
        return words(BookieServiceInfo.FEATURES);
    }

    /** Whether it can do {@code feature}. */
    public boolean can(String feature) {
        return features().contains(feature);
    }

    /** Whether it reads the commands of operators; a stock bookie knows of none. */
    public boolean takesOrders() {
        return !features().isEmpty();
    }

    /** Largest frame it takes, in bytes, its length included; {@link Long#MAX_VALUE} if it does not say, as stock ones do not. */
    public long frameBytesMax() {
        try {
            long bytes = Long.parseLong(properties.getOrDefault(BookieServiceInfo.FRAME_SIZE_MAX, ""));
            return bytes > 0 ? bytes : Long.MAX_VALUE;
        } catch (NumberFormatException notSaid) {
            return Long.MAX_VALUE;
        }
    }

    /** Whether it speaks TLS from the first byte, and nothing else. */
    public boolean speaksOnlyTls() {
        return "required".equals(properties.get(BookieServiceInfo.TLS));
    }

    /** What it says about where it stands, for placement; none for a stock bookie. */
    public Labels labels() {
        return Labels.published(properties.getOrDefault(BookieServiceInfo.LABELS, ""));
    }

    private SortedSet<String> words(String property) {
        SortedSet<String> words = new TreeSet<>();
        for (String word : properties.getOrDefault(property, "").split(",", -1)) {
            if (!word.isBlank()) {
                words.add(word.strip());
            }
        }
        return words;
    }
}
