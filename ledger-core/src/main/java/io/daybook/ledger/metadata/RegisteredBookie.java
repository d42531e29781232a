package io.daybook.ledger.metadata;

import io.daybook.base.Internal;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.BookieId;
import java.util.Collections;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A bookie that has a registration node, and is therefore considered to be up.
 *
 * @param id the id of the bookie
 * @param address the address for ledger clients, or null if the bookie has published no usable one
 * @param readOnly whether the bookie rejects new ledgers
 * @param properties all published properties, by key
 * @param admin the address of the admin server, or null if there is none
 * @param session the metadata session that owns the registration, or 0 if it is unknown; a restart changes it
 * @hidden
 */
@Internal
public record RegisteredBookie(
        BookieId id,
        @Nullable HostPort address,
        boolean readOnly,
        SortedMap<String, String> properties,
        @Nullable HostPort admin,
        long session) {

    public RegisteredBookie {
        properties = Collections.unmodifiableSortedMap(new TreeMap<>(properties));
    }

    /** Creates a registration whose session is unknown. */
    public RegisteredBookie(
            BookieId id,
            @Nullable HostPort address,
            boolean readOnly,
            SortedMap<String, String> properties,
            @Nullable HostPort admin) {
        this(id, address, readOnly, properties, admin, 0);
    }

    /** Creates the registration of a bookie without an admin server. */
    public RegisteredBookie(
            BookieId id, @Nullable HostPort address, boolean readOnly, SortedMap<String, String> properties) {
        this(id, address, readOnly, properties, null);
    }

    static RegisteredBookie of(BookieId id, boolean readOnly, MetaStore.Node node) {
        BookieServiceInfo info = BookieServiceInfo.decode(id, node.data());
        return new RegisteredBookie(
                id, info.address(), readOnly, info.properties(), info.admin(), node.ephemeralOwner());
    }

    /** Returns the bookie's extensions to BookKeeper. The set is empty for a BookKeeper bookie. */
    public Set<String> features() {
        return splitProperty(BookieServiceInfo.FEATURES);
    }

    /** Returns whether the bookie supports {@code feature}. */
    public boolean can(String feature) {
        return features().contains(feature);
    }

    /** Returns whether the bookie follows operator commands in metadata. BookKeeper bookies do not. */
    public boolean takesOrders() {
        return !features().isEmpty();
    }

    /**
     * Returns the maximum frame size in bytes, including the length prefix. Returns {@link Long#MAX_VALUE} if the
     * bookie does not publish a size. BookKeeper bookies never publish one.
     */
    public long frameBytesMax() {
        try {
            long bytes = Long.parseLong(properties.getOrDefault(BookieServiceInfo.FRAME_SIZE_MAX, ""));
            return bytes > 0 ? bytes : Long.MAX_VALUE;
        } catch (NumberFormatException absent) {
            return Long.MAX_VALUE;
        }
    }

    /** Returns whether the bookie requires TLS from the first byte of a connection. */
    public boolean speaksOnlyTls() {
        return "required".equals(properties.get(BookieServiceInfo.TLS));
    }

    /** Returns the bookie's labels for placement. A BookKeeper bookie has none. */
    public Labels labels() {
        return Labels.published(properties.getOrDefault(BookieServiceInfo.LABELS, ""));
    }

    /** Returns the bookie's Daybook version, or null if it publishes none. */
    public @Nullable String version() {
        return properties.get(BookieServiceInfo.VERSION);
    }

    private SortedSet<String> splitProperty(String property) {
        SortedSet<String> items = new TreeSet<>();
        for (String item : properties.getOrDefault(property, "").split(",", -1)) {
            if (!item.isBlank()) {
                items.add(item.strip());
            }
        }
        return items;
    }
}
