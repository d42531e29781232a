package io.daybook.admin.bookie;

import java.util.List;
import java.util.Map;

/** The JSON objects of BookKeeper's {@code /api/v1}. Field names and types are BookKeeper's, and must not change. */
final class BookKeeperJson {
    private BookKeeperJson() {}

    /** The settings that have a counterpart in Daybook. BookKeeper reports all settings as strings. */
    record ServerConfig(
            String bookiePort,
            String advertisedAddress,
            String journalDirectories,
            String ledgerDirectories,
            String metadataServiceUri,
            String httpServerEnabled,
            String httpServerHost,
            String gcWaitTime,
            String nettyMaxFrameSizeBytes,
            String zkTimeout,
            String lostBookieRecoveryDelay) {}

    record BookieState(
            boolean running, boolean readOnly, boolean shuttingDown, boolean availableForHighPriorityWrites) {}

    record GcDetails(
            boolean forceCompacting,
            boolean majorCompacting,
            boolean minorCompacting,
            long lastMajorCompactionTime,
            long lastMinorCompactionTime,
            long lastEntryLocationCompactionTime,
            long majorCompactionCounter,
            long minorCompactionCounter,
            long entryLocationCompactionCounter) {

        /** Reports Daybook's garbage collection rounds as major compactions. The other fields have no counterpart. */
        static GcDetails ofRounds(long rounds) {
            return new GcDetails(false, false, false, 0, 0, 0, rounds, 0, 0);
        }
    }

    record GcSuspension(String isMajorGcSuspended, String isMinorGcSuspended) {}

    record SanityResult(boolean passed, boolean readOnly) {}

    record DiskSpace(long freeSpace, long totalSpace) {}

    record ClusterInfo(
            boolean auditorElected,
            String auditorId,
            boolean clusterUnderReplicated,
            boolean ledgerReplicationEnabled,
            int totalBookiesCount,
            int writableBookiesCount,
            int readonlyBookiesCount,
            int unavailableBookiesCount) {}

    /**
     * The metadata of a ledger.
     *
     * @param password always empty, because the password would allow writing to the ledger
     * @param customMetadata the custom metadata, with values in Base64
     * @param allEnsembles the ensemble of each fragment, by the id of its first entry
     */
    record LedgerInfo(
            long ledgerId,
            int metadataFormatVersion,
            int ensembleSize,
            int writeQuorumSize,
            int ackQuorumSize,
            String state,
            long length,
            long lastEntryId,
            long ctime,
            String digestType,
            String password,
            Map<String, String> customMetadata,
            boolean closed,
            long ctoken,
            Map<Long, List<EnsembleMember>> allEnsembles) {}

    record EnsembleMember(String id) {}
}
