package io.daybook.bookie;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.identity.BookieIdentity;
import io.daybook.ledger.metadata.identity.Cookie;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The identity of a bookie according to one source: its configuration, one of its directories, or the metadata store.
 * When the sources disagree, the CLI prints their claims side by side for the operator.
 *
 * @param where the name of the source
 * @param bookie the bookie id, or a word that explains its absence
 * @param cluster the cluster's instance id; empty if the source has none
 * @param incarnation the incarnation number; null if the source has none
 * @param generation the generation of the identity; null if the source has none
 * @param directories the random ids of the directories, separated by commas; empty if the source has none
 */
public record IdentityClaim(
        String where,
        String bookie,
        String cluster,
        @Nullable Long incarnation,
        @Nullable Long generation,
        String directories) {
    private static final String NONE = "none";

    /** Returns the claim of a configuration, in which the id is optional. */
    public static IdentityClaim ofConfiguration(@Nullable BookieId id) {
        return of("configuration", id == null ? NONE : id.value(), null);
    }

    /**
     * Returns the claim of a directory.
     *
     * @param cookie the content of its file VERSION, or null if that is missing
     * @param identity the content of its file IDENTITY, or null if that is missing
     */
    public static IdentityClaim ofDirectory(Path directory, byte @Nullable [] cookie, byte @Nullable [] identity) {
        String where = directory.toString();
        try {
            if (identity != null) {
                BookieIdentity own = BookieIdentity.decode(identity);
                // An identity file can be written before the directory is formatted. Such a file only reserves the
                // bookie's id.
                return own.formatted() ? of(where, own) : of(where, NONE, null);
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
     * Returns the claim of the metadata store.
     *
     * @param cluster the cluster's instance id, which is used if the store has no identity for the bookie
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
