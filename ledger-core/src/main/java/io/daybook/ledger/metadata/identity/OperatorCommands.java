package io.daybook.ledger.metadata.identity;

import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.NodeFields;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/**
 * The commands that operators have given to one bookie, expressed as its desired state. The format is described in
 * docs/internals/formats/metadata.md, section 2.
 *
 * @param readOnly whether the bookie should reject new entries
 * @param collectsGarbage whether the bookie should free the disk space of deleted ledgers
 * @param collections how many immediate garbage collections have been requested so far
 * @param maintenanceUntilMillis the wall-clock time until which the bookie may be down without being re-replicated, or
 *     0 if it is not in maintenance
 * @param rejoinRevision permits the bookie to start although it has lost data, as long as its identity has this
 *     {@linkplain BookieIdentity#revision revision}. The permission therefore does not cover a later loss. Empty if
 *     there is no permission.
 */
public record OperatorCommands(
        boolean readOnly,
        boolean collectsGarbage,
        long collections,
        long maintenanceUntilMillis,
        String rejoinRevision) {
    private static final String HEADER = "1";
    private static final String READ_ONLY = "read-only";
    private static final String GARBAGE = "collects-garbage";
    private static final String COLLECTIONS = "collections";
    private static final String MAINTENANCE = "maintenance-until";
    private static final String REJOINS = "rejoins";

    /** The state of a bookie that has received no commands. */
    public static final OperatorCommands NONE = new OperatorCommands(false, true, 0, 0, "");

    /** Creates commands without maintenance and without a permission to rejoin. */
    public OperatorCommands(boolean readOnly, boolean collectsGarbage, long collections) {
        this(readOnly, collectsGarbage, collections, 0);
    }

    /** Creates commands without a permission to rejoin. */
    public OperatorCommands(boolean readOnly, boolean collectsGarbage, long collections, long maintenanceUntilMillis) {
        this(readOnly, collectsGarbage, collections, maintenanceUntilMillis, "");
    }

    public OperatorCommands withReadOnly(boolean on) {
        return new OperatorCommands(on, collectsGarbage, collections, maintenanceUntilMillis, rejoinRevision);
    }

    public OperatorCommands withGarbageCollection(boolean on) {
        return new OperatorCommands(readOnly, on, collections, maintenanceUntilMillis, rejoinRevision);
    }

    /** Returns a copy that requests one more immediate garbage collection. */
    public OperatorCommands withCollection() {
        return new OperatorCommands(readOnly, collectsGarbage, collections + 1, maintenanceUntilMillis, rejoinRevision);
    }

    /** Returns a copy with maintenance until the given wall-clock time. 0 ends the maintenance. */
    public OperatorCommands withMaintenance(long untilMillis) {
        return new OperatorCommands(readOnly, collectsGarbage, collections, untilMillis, rejoinRevision);
    }

    /** Returns a copy that permits a rejoin at the given revision. An empty string revokes the permission. */
    public OperatorCommands withRejoin(String revision) {
        return new OperatorCommands(readOnly, collectsGarbage, collections, maintenanceUntilMillis, revision);
    }

    byte[] encode() {
        String text = "%s\n%s=%s\n%s=%s\n%s=%s\n%s=%s\n"
                .formatted(
                        HEADER,
                        READ_ONLY,
                        readOnly,
                        GARBAGE,
                        collectsGarbage,
                        COLLECTIONS,
                        Long.toString(collections),
                        MAINTENANCE,
                        Long.toString(maintenanceUntilMillis));
        return (rejoinRevision.isEmpty() ? text : text + REJOINS + "=" + rejoinRevision + "\n")
                .getBytes(StandardCharsets.UTF_8);
    }

    /** Parses the output of {@link #encode}. Ignores unknown keys, which a later release may have written. */
    static OperatorCommands decode(byte[] data) {
        Map<String, String> values = NodeFields.parse(data);
        if (values == null) {
            throw new MalformedMetadataException(
                    "the stored commands for a bookie have an unknown format version", null);
        }
        try {
            return new OperatorCommands(
                    Boolean.parseBoolean(values.get(READ_ONLY)),
                    !"false".equals(values.get(GARBAGE)),
                    Long.parseLong(values.getOrDefault(COLLECTIONS, "0")),
                    Long.parseLong(values.getOrDefault(MAINTENANCE, "0")),
                    values.getOrDefault(REJOINS, ""));
        } catch (NumberFormatException malformed) {
            throw new MalformedMetadataException(
                    "the stored commands for a bookie contain an invalid number", malformed);
        }
    }
}
