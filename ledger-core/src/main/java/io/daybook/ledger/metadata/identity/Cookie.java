package io.daybook.ledger.metadata.identity;

import com.google.protobuf.TextFormat;
import com.google.protobuf.UninitializedMessageException;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.LedgerTree;
import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.proto.CookieRecord;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * BookKeeper's cookie, which binds a bookie id to its directories (R78). It is stored in a metadata node, and in the
 * {@code VERSION} file of each directory.
 *
 * <p>Cookies are written in BookKeeper's version 5: a line with the version, followed by protobuf text. Versions 3 and
 * later can be read. The format is described in docs/internals/formats/metadata.md.
 *
 * @param bookie the id of the bookie
 * @param journalDirs the configured journal directories, at least one
 * @param ledgerDirs the configured ledger directories, at least one
 * @param instanceId the instance id of the cluster, or null if it has none
 * @param indexDirs the index directories, or null if the index is in the ledger directories
 */
public record Cookie(
        BookieId bookie,
        List<String> journalDirs,
        List<String> ledgerDirs,
        @Nullable String instanceId,
        @Nullable List<String> indexDirs) {
    private static final int VERSION = 5;
    // The last version that consists of plain lines instead of protobuf text.
    private static final int PLAIN_TEXT_VERSION = 3;

    public Cookie {
        journalDirs = List.copyOf(journalDirs);
        ledgerDirs = List.copyOf(ledgerDirs);
        indexDirs = indexDirs == null ? null : List.copyOf(indexDirs);
    }

    /** Returns the content of the node and of the file. */
    public byte[] encode() {
        CookieRecord.Builder record = CookieRecord.newBuilder()
                .setBookieHost(bookie.value())
                .setJournalDir(String.join(",", journalDirs))
                .setLedgerDirs(encodeDirectories(ledgerDirs));
        if (instanceId != null) {
            record.setInstanceId(instanceId);
        }
        if (indexDirs != null) {
            record.setIndexDirs(encodeDirectories(indexDirs));
        }
        return (VERSION + "\n" + TextFormat.printer().printToString(record.build())).getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Parses the content of a node or file.
     *
     * @throws MalformedMetadataException if {@code data} is not a valid cookie
     */
    public static Cookie decode(byte[] data) {
        String text = new String(data, StandardCharsets.UTF_8);
        int end = text.indexOf('\n');
        String line = end < 0 ? text : text.substring(0, end);
        if (line.isEmpty() || line.length() > 9 || !LedgerTree.digits(line, line.length())) {
            throw malformed("its first line must be a version number", null);
        }
        int version = Integer.parseInt(line);
        if (version < PLAIN_TEXT_VERSION) {
            throw malformed("its version " + version + " is older than 3, the oldest that can be read", null);
        }
        String body = text.substring(end + 1);
        try {
            if (version == PLAIN_TEXT_VERSION) {
                return parsePlainText(body);
            }
            CookieRecord.Builder record = CookieRecord.newBuilder();
            TextFormat.merge(body, record);
            return of(record.build());
        } catch (TextFormat.ParseException | UninitializedMessageException | IllegalArgumentException unreadable) {
            throw malformed(unreadable.getMessage(), unreadable);
        }
    }

    /**
     * Compares this cookie, which was built from the configuration, with a stored one. Directory paths are not
     * compared, because directories may be moved.
     *
     * @return one description per differing field; empty if both cookies belong to the same bookie of the same cluster
     */
    public List<String> differences(Cookie stored) {
        List<String> found = new ArrayList<>();
        compare(found, "bookie id", bookie.value(), stored.bookie.value());
        compare(found, "cluster instance id", instanceId, stored.instanceId);
        return found;
    }

    private static void compare(
            List<String> found, String field, @Nullable String configured, @Nullable String stored) {
        if (!Objects.equals(configured, stored)) {
            found.add("the " + field + " is " + configured + " here but " + stored + " there");
        }
    }

    private static Cookie of(CookieRecord record) {
        return new Cookie(
                new BookieId(record.getBookieHost()),
                List.of(record.getJournalDir().split(",", -1)),
                decodeDirectories(record.getLedgerDirs()),
                record.hasInstanceId() ? record.getInstanceId() : null,
                record.hasIndexDirs() ? decodeDirectories(record.getIndexDirs()) : null);
    }

    private static Cookie parsePlainText(String body) {
        String[] lines = body.split("\n");
        if (lines.length != 3) {
            throw malformed("version 3 has three lines after the version, not " + lines.length, null);
        }
        return new Cookie(
                new BookieId(lines[0]), List.of(lines[1].split(",", -1)), decodeDirectories(lines[2]), null, null);
    }

    private static String encodeDirectories(List<String> dirs) {
        return dirs.size() + "\t" + String.join("\t", dirs);
    }

    private static List<String> decodeDirectories(String text) {
        String[] parts = text.split("\t", -1);
        if (!parts[0].equals(Integer.toString(parts.length - 1))) {
            throw malformed("'" + text + "' is not a count followed by that many directory names", null);
        }
        return Arrays.asList(parts).subList(1, parts.length);
    }

    private static MalformedMetadataException malformed(@Nullable String reason, @Nullable Throwable cause) {
        return new MalformedMetadataException("this is not a cookie: " + reason, cause);
    }
}
