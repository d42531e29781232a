package io.daybook.bookie;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.identity.BookieIdentity;
import io.daybook.ledger.metadata.identity.Cookie;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What one place says of who a bookie is: its configuration, a directory, or the metadata store. For people, who compare them when they do not agree.
 *
 * @param where the place
 * @param bookie id, or why there is none
 * @param cluster instance id; empty if none is named
 * @param incarnation null if none is named
 * @param generation null if none is named
 * @param directories random ids of the directories, separated by commas; empty if none is named
 */
public record IdentityClaim(
        String where,
        String bookie,
        String cluster,
        @Nullable Long incarnation,
        @Nullable Long generation,
        String directories) {
    private static final String NONE = "none";

    /** Of a configuration, which need not name the bookie. */
    public static IdentityClaim ofConfiguration(@Nullable BookieId id) {
        return of("configuration", id == null ? NONE : id.value(), null);
    }

    /**
     * Of a directory.
     *
     * @param cookie content of its file VERSION, null if there is none
     * @param identity content of its file IDENTITY, null if there is none
     */
    public static IdentityClaim ofDirectory(Path directory, byte @Nullable [] cookie, byte @Nullable [] identity) {
        String where = directory.toString();
        try {
            if (identity != null) {
                BookieIdentity own = BookieIdentity.decode(identity);
                return own.formatted() ? of(where, own) : of(where, NONE, null); // only its name is reserved
            }
            if (cookie != null) {
                Cookie own = Cookie.decode(cookie);
                return of(where, own.bookie().value(), own.instanceId());
            }
            return of(where, NONE, null);
        } catch (MalformedMetadataException damaged) {
            return of(where, "unreadable", null);
        }
    }

    /**
     * Of the metadata store.
     *
     * @param cluster instance id of the cluster, which counts where the store knows no such bookie
     */
    public static IdentityClaim ofMetadata(
            @Nullable Cookie cookie, @Nullable BookieIdentity identity, @Nullable String cluster) {
        if (identity == null) {
            return of("metadata", cookie == null ? NONE : cookie.bookie().value(), cluster);
        }
        IdentityClaim known = of("metadata", identity);
        return cookie != null
                ? known
                : new IdentityClaim(
                        known.where,
                        known.bookie + ", decommissioned",
                        known.cluster,
                        known.incarnation,
                        known.generation,
                        known.directories);
    }

    private static IdentityClaim of(String where, BookieIdentity identity) {
        return new IdentityClaim(
                where,
                identity.bookie().value(),
                Objects.requireNonNullElse(identity.instanceId(), ""),
                identity.incarnation(),
                identity.generation(),
                String.join(",", identity.directories().values()));
    }

    private static IdentityClaim of(String where, String bookie, @Nullable String cluster) {
        return new IdentityClaim(where, bookie, Objects.requireNonNullElse(cluster, ""), null, null, "");
    }
}
