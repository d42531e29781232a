package io.daybook.ledger.metadata.identity;

import com.google.protobuf.TextFormat;
import com.google.protobuf.UninitializedMessageException;
import io.daybook.base.error.Check;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.proto.IdentityRecord;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Daybook's extension of the {@link Cookie}. It distinguishes a bookie that has its data from a bookie with the same id
 * that has lost data (R2, R78). The bookie's metadata node lists all its directories, and the {@code IDENTITY} file in
 * each directory lists only that directory. The format is described in docs/internals/formats/metadata.md.
 *
 * @param bookie the id of the bookie
 * @param instanceId the instance id of the cluster, or null if it has none
 * @param incarnation starts at 1, and increases whenever the bookie may have lost data
 * @param generation increases while the bookie is in use, so an old copy of a directory has a lower value than the
 *     node; 0 if the identity was written before this field existed
 * @param directories the random id of each directory, by path
 * @param formatted false while a new bookie is creating its directories, and so has never served a request
 */
public record BookieIdentity(
        BookieId bookie,
        @Nullable String instanceId,
        long incarnation,
        long generation,
        SortedMap<String, String> directories,
        boolean formatted) {
    private static final String VERSION_LINE = "1\n";

    public BookieIdentity {
        Check.argument(generation >= 0, "the generation must not be negative, but is %s", generation);
        directories = Collections.unmodifiableSortedMap(new TreeMap<>(directories));
    }

    /** Returns the path of the parent of all identity nodes. */
    public static String root(ClusterLayout cluster) {
        return cluster.ownRoot() + "/bookies";
    }

    /** Returns the path of the identity node of {@code bookie}. */
    public static String path(ClusterLayout cluster, BookieId bookie) {
        return root(cluster) + "/" + bookie;
    }

    /** Returns a copy that records that all directories have been initialized. */
    public BookieIdentity asFormatted() {
        return new BookieIdentity(bookie, instanceId, incarnation, generation, directories, true);
    }

    /** Returns the identity that is stored in the {@code IDENTITY} file of {@code directory}. */
    public BookieIdentity of(String directory) {
        String id = directories.get(directory);
        if (id == null) {
            throw new IllegalArgumentException("bookie " + bookie + " has no directory " + directory);
        }
        return new BookieIdentity(
                bookie, instanceId, incarnation, generation, new TreeMap<>(Map.of(directory, id)), true);
    }

    /** Returns incarnation and generation as one string, which changes with every start and every loss of data. */
    public String revision() {
        return incarnation + "." + generation;
    }

    /**
     * Returns the random id of the directory, for an identity that was read from an {@code IDENTITY} file. Returns an
     * empty string if this identity does not list exactly one directory.
     */
    public String directoryId() {
        return directories.size() == 1 ? directories.values().iterator().next() : "";
    }

    /** Returns the content of the node or file. */
    public byte[] encode() {
        IdentityRecord.Builder record = IdentityRecord.newBuilder()
                .setBookieId(bookie.value())
                .setIncarnation(incarnation)
                .setFormatted(formatted);
        if (instanceId != null) {
            record.setInstanceId(instanceId);
        }
        if (generation > 0) {
            record.setGeneration(generation);
        }
        directories.forEach(
                (path, id) -> record.addDirectoryBuilder().setPath(path).setId(id));
        return (VERSION_LINE + TextFormat.printer().printToString(record.build())).getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Parses the content of a node or file.
     *
     * @throws MalformedMetadataException if {@code data} is not a valid identity
     */
    public static BookieIdentity decode(byte[] data) {
        String text = new String(data, StandardCharsets.UTF_8);
        if (!text.startsWith(VERSION_LINE)) {
            throw malformed("its first line is not the format version 1", null);
        }
        try {
            IdentityRecord.Builder builder = IdentityRecord.newBuilder();
            TextFormat.merge(text.substring(VERSION_LINE.length()), builder);
            IdentityRecord record = builder.build();
            TreeMap<String, String> directories = new TreeMap<>();
            record.getDirectoryList().forEach(directory -> directories.put(directory.getPath(), directory.getId()));
            return new BookieIdentity(
                    new BookieId(record.getBookieId()),
                    record.hasInstanceId() ? record.getInstanceId() : null,
                    record.getIncarnation(),
                    record.getGeneration(),
                    directories,
                    record.getFormatted());
        } catch (TextFormat.ParseException | UninitializedMessageException | IllegalArgumentException unreadable) {
            throw malformed(unreadable.getMessage(), unreadable);
        }
    }

    private static MalformedMetadataException malformed(@Nullable String reason, @Nullable Throwable cause) {
        return new MalformedMetadataException("invalid bookie identity: " + reason, cause);
    }
}
