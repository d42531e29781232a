package io.daybook.cli.backup;

import java.util.List;

/**
 * What a complete backup file contains.
 *
 * @param namespaces the paths of the namespaces
 * @param nodes the number of all nodes, including those of namespaces, streams and ledgers
 * @param checksum the SHA-256 of the items in hexadecimal, which identifies the backup
 */
record BackupSummary(
        BackupHeader header, List<String> namespaces, long streams, long ledgers, long nodes, String checksum) {
    /** Describes the backup for the user. */
    String describe() {
        return "cluster %s as of %s (namespaces: %d, streams: %d, ledgers: %d, nodes: %d)"
                .formatted(header.instanceId(), header.started(), namespaces.size(), streams, ledgers, nodes);
    }
}
