package io.daybook.ledger.metadata.identity;

import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.NodeFields;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/**
 * What operators want of a bookie while it runs. Format: docs/formats/metadata.md, section 2.
 *
 * @param readOnly whether it should take no new entries
 * @param collectsGarbage whether it should free the room of deleted ledgers
 * @param collections how often it was told to do so at once
 * @param maintenanceUntilMillis until when it may be away without its copies being made anew, as wall-clock time; 0 if that was not said
 * @param rejoinRevision the {@linkplain BookieIdentity#revision revision} of its identity from which it may start without the data that it lost; empty if none. Any later
 *     loss is not meant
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

    /** What a bookie does that nobody has told anything. */
    public static final OperatorCommands NONE = new OperatorCommands(false, true, 0, 0, "");

    /** Without maintenance. */
    public OperatorCommands(boolean readOnly, boolean collectsGarbage, long collections) {
        this(readOnly, collectsGarbage, collections, 0);
    }

    /** Without a loss of data. */
    public OperatorCommands(boolean readOnly, boolean collectsGarbage, long collections, long maintenanceUntilMillis) {
        this(readOnly, collectsGarbage, collections, maintenanceUntilMillis, "");
    }

    public OperatorCommands withReadOnly(boolean on) {
        return new OperatorCommands(on, collectsGarbage, collections, maintenanceUntilMillis, rejoinRevision);
    }

    public OperatorCommands withGarbageCollection(boolean on) {
        return new OperatorCommands(readOnly, on, collections, maintenanceUntilMillis, rejoinRevision);
    }

    public OperatorCommands withCollection() {
        return new OperatorCommands(readOnly, collectsGarbage, collections + 1, maintenanceUntilMillis, rejoinRevision);
    }

    /** @param untilMillis 0 ends it */
    public OperatorCommands withMaintenance(long untilMillis) {
        return new OperatorCommands(readOnly, collectsGarbage, collections, untilMillis, rejoinRevision);
    }

    /** @param revision of the bookie's identity now; empty takes it back */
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

    /** Reads what {@link #encode} wrote; unknown lines of later versions are left out. */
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
            throw new MalformedMetadataException("orders with a number that is none", malformed);
        }
    }
}
