package io.daybook.backup;

import io.daybook.ledger.metadata.NodeFields;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;

/**
 * The first item of a backup file.
 *
 * @param instanceId the instance id of the cluster
 * @param root the path of the ledgers root
 * @param started when the backup began; all changes that were acknowledged earlier are in the backup
 * @param acl whether the metadata was protected with ZooKeeper ACLs
 * @param highestLedger the position of the ledger id generator when the backup began
 */
public record BackupHeader(String instanceId, String root, Instant started, boolean acl, long highestLedger) {
    byte[] encode() {
        return NodeFields.encode(Map.of(
                "instance-id", instanceId,
                "root", root,
                "started", started.toEpochMilli(),
                "acl", acl,
                "highest-ledger", highestLedger));
    }

    /** Decodes the result of {@link #encode}. Throws {@link IllegalArgumentException} if a field is missing. */
    static BackupHeader decode(byte[] data) {
        Map<String, String> fields = Objects.requireNonNullElse(NodeFields.parse(data), Map.of());
        return new BackupHeader(
                field(fields, "instance-id"),
                field(fields, "root"),
                Instant.ofEpochMilli(Long.parseLong(field(fields, "started"))),
                Boolean.parseBoolean(field(fields, "acl")),
                Long.parseLong(field(fields, "highest-ledger")));
    }

    private static String field(Map<String, String> fields, String key) {
        String value = fields.get(key);
        if (value == null) {
            throw new IllegalArgumentException("the header lacks '%s'".formatted(key));
        }
        return value;
    }
}
