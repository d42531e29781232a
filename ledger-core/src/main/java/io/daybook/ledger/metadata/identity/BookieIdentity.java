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
 * What tells a bookie with its data from one of the same name that lost it (R2, R78): Daybook's addition to the cookie. The node of a bookie names all directories, the file {@code IDENTITY} in each directory that one. Format: docs/formats/metadata.md.
 *
 * @param bookie whose it is
 * @param instanceId of the cluster, or null if it has none
 * @param incarnation 1 at first, greater whenever data may have been lost
 * @param generation grows while the bookie is in use, so that an old copy of a directory has a lesser one than the node; 0 in what was written before there was one
 * @param directories random id of each directory, by its path
 * @param formatted false while the directories of a new bookie are being made: it has never served anything then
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
        Check.argument(generation >= 0, "a generation is 0 or more, not %s", generation);
        directories = Collections.unmodifiableSortedMap(new TreeMap<>(directories));
    }

    /** The parent of all identity nodes. */
    public static String root(ClusterLayout cluster) {
        return cluster.ownRoot() + "/bookies";
    }

    /** The node of {@code bookie}. */
    public static String path(ClusterLayout cluster, BookieId bookie) {
        return root(cluster) + "/" + bookie;
    }

    /** This identity once every directory has its files. */
    public BookieIdentity asFormatted() {
        return new BookieIdentity(bookie, instanceId, incarnation, generation, directories, true);
    }

    /** What stands in the file of one of the directories. */
    public BookieIdentity of(String directory) {
        String id = directories.get(directory);
        if (id == null) {
            throw new IllegalArgumentException("bookie " + bookie + " has no directory " + directory);
        }
        return new BookieIdentity(
                bookie, instanceId, incarnation, generation, new TreeMap<>(Map.of(directory, id)), true);
    }

    /** Tells this identity from the same bookie's at another time: it changes with every start, and with every loss of data. */
    public String revision() {
        return incarnation + "." + generation;
    }

    /** The random id of the directory in whose file this stands. */
    public String directoryId() {
        return directories.size() == 1 ? directories.values().iterator().next() : "";
    }

    /** The bytes of the node or file. */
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

    /** Reads a node or file; fails with {@link MalformedMetadataException}. */
    public static BookieIdentity decode(byte[] data) {
        String text = new String(data, StandardCharsets.UTF_8);
        if (!text.startsWith(VERSION_LINE)) {
            throw malformed("its first line is not the version 1", null);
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

    private static MalformedMetadataException malformed(@Nullable String why, @Nullable Throwable cause) {
        return new MalformedMetadataException("this is not the identity of a bookie: " + why, cause);
    }
}
