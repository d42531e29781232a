package io.daybook.backup;

import io.daybook.ledger.BookieId;
import java.util.List;
import java.util.Map;

/**
 * What a complete backup file contains.
 *
 * @param namespaces the paths of the namespaces
 * @param nodes the number of all nodes, including those of namespaces, streams and ledgers
 * @param incarnations the incarnation of each bookie, which increases whenever the bookie may have lost data
 * @param checksum the SHA-256 of the items in hexadecimal, which identifies the backup
 */
public record BackupSummary(
        BackupHeader header,
        List<String> namespaces,
        long streams,
        long ledgers,
        long nodes,
        Map<BookieId, Long> incarnations,
        String checksum) {
    /** Describes the backup for the user. */
    public String describe() {
        return "cluster %s as of %s (namespaces: %d, streams: %d, ledgers: %d, nodes: %d)"
                .formatted(header.instanceId(), header.started(), namespaces.size(), streams, ledgers, nodes);
    }
}
