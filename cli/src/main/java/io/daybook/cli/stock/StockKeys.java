package io.daybook.cli.stock;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The keys of BookKeeper that have no counterpart here, each with the reason why it does not matter or with what to do instead. */
final class StockKeys {

    /** A reason on a line of its own, and below it, indented, the keys it is for. */
    private static final String TABLE = """
            threads follow the number of processors, and bookie.loops
              serverNumIOThreads numAddWorkerThreads numReadWorkerThreads numLongPollWorkerThreads
              numHighPriorityWorkerThreads numJournalCallbackThreads numWorkerThreads numIOThreads
            requests under way are bounded in bytes, by memory
              maxPendingReadRequestsPerThread maxPendingAddRequestsPerThread maxAddsInProgressLimit
              maxReadsInProgressLimit journalQueueSize readWorkerThreadsThrottlingEnabled throttle
              waitTimeoutOnResponseBackpressureMs closeChannelOnResponseTimeout waitTimeoutOnBackpressureMs
            bookie.frame-size-max bounds it
              maxBatchReadSize
            threads sleep while there is nothing to do
              enableBusyWait
            timers and buffers need no settings
              requestTimerTickDurationMs requestTimerNumTicks timeoutMonitorIntervalSec serverTcpLinger
              byteBufAllocatorSizeInitial byteBufAllocatorSizeMin byteBufAllocatorSizeMax
              allocatorPoolingPolicy allocatorPoolingConcurrency allocatorOutOfMemoryPolicy
              allocatorLeakDetectionPolicy clientSendBufferSize clientReceiveBufferSize
              clientWriteBufferLowWaterMark clientWriteBufferHighWaterMark bookieDeathWatchInterval
            it is always on
              serverTcpNoDelay serverSockKeepalive clientTcpNoDelay clientSockKeepalive
              readOnlyModeEnabled enableDigestTypeAutodetection allowMultipleDirsUnderSameDiskPartition
              bookieAddressResolverEnabled enableBookieAddressTracking allowEphemeralPorts
              storeSystemTimeAsLedgerCreationTime verifyMetadataOnGC batchReadEnabled
            a bookie always listens on its port
              enableLocalTransport disableServerSocketBind
            there are no plug-ins
              extraServerComponents ignoreExtraServerComponentsStartupFailures
            whoever may write to the directories can start the bookie
              permittedStartupUsers
            tries are repeated at a pace of their own
              zkRetryBackoffStartMs zkRetryBackoffMaxMs zkRequestRateLimit
            it tells where the ledgers are only where metadataServiceUri is not set
              zkServers zkLedgersRootPath ledgerManagerFactoryClass ledgerManagerType
            the layout of the cluster is read under the names that BookKeeper gives it
              allowShadedLedgerManagerFactoryClass shadedLedgerManagerFactoryClassPrefix
            every entry is written to the journal and synced before it is acknowledged
              journalWriteData journalSyncData journalPageCacheFlushIntervalMSec
            a group is what arrives while the one before is synced
              journalAdaptiveGroupWrites journalMaxGroupWaitMSec journalBufferedEntriesThreshold
              journalFlushWhenQueueEmpty
            the journal has its own format, and files that are used again
              journalMaxBackups journalPreAllocSizeMB journalWriteBufferSizeKB journalRemoveFromPageCache
              journalAlignmentSize journalFormatVersionToWrite journalChannelProvider
            there is one kind of storage, whose index lies in the first of the data directories
              ledgerStorageClass sortedLedgerStorageEnabled indexDirectories entryLogPerLedgerEnabled
              numOfMemtableFlushThreads entrylogMapAccessExpiryTimeInSeconds maximumNumberOfActiveEntryLogs
              entryLogPerLedgerCounterLimitsMultFactor entryLogFilePreallocationEnabled flushEntrylogBytes
              readBufferSizeBytes writeBufferSizeBytes fileInfoFormatVersionToWrite openFileLimit pageSize
              pageLimit fileInfoCacheInitialCapacity fileInfoMaxIdleTime dbStorage_rocksDB_writeBufferSizeMB
              dbStorage_rocksDB_sstSizeInMB dbStorage_rocksDB_blockSize dbStorage_rocksDB_numLevels
              dbStorage_rocksDB_bloomFilterBitsPerKey dbStorage_rocksDB_numFilesInLevel0
              dbStorage_rocksDB_maxSizeInLevel1MB dbStorage_rocksDB_format_version dbStorage_rocksDB_logPath
              dbStorage_directIOEntryLogger dbStorage_directIOEntryLoggerTotalWriteBufferSizeMB
              dbStorage_directIOEntryLoggerTotalReadBufferSizeMB dbStorage_directIOEntryLoggerReadBufferSizeMB
              dbStorage_directIOEntryLoggerMaxFdCacheTimeSeconds
            the write caches are a share of memory
              skipListSizeLimit skipListArenaChunkSize skipListArenaMaxAllocSize
            bookie.storage.read-ahead says in bytes how much is read ahead
              dbStorage_readAheadCacheBatchSize
            a bookie keeps the number of directories that it was made with; add another bookie instead
              allowStorageExpansion
            the space of deleted ledgers is freed by other rules; bookie.gc.wait says how often
              gcWaitTime gcOverreplicatedLedgerWaitTime isForceGCAllowWhenNoSpace minorCompactionThreshold
              minorCompactionInterval minorCompactionMaxTimeMillis majorCompactionThreshold
              majorCompactionInterval majorCompactionMaxTimeMillis compactionRate compactionRateByEntries
              compactionRateByBytes isThrottleByBytes compactionMaxOutstandingRequests forceAllowCompaction
              useTransactionalCompaction useTargetEntryLogSizeForGc gcEntryLogMetadataCacheEnabled
              gcEntryLogMetadataCachePath gcOverreplicatedLedgerMaxConcurrentRequests
            a bookie is read-only while less than 512 MiB are free on one of its disks, and finds that out by itself
              diskUsageThreshold diskUsageWarnThreshold diskUsageLwmThreshold diskCheckInterval
              minUsableSizeForEntryLogCreation minUsableSizeForIndexFileCreation
              minUsableSizeForHighPriorityWrites readOnlyModeOnAnyDiskFullEnabled persistBookieStatusEnabled
            all entries are read again within a week
              localScrubInterval
            it means nothing without tlsProviderFactoryClass or bookieAuthProviderFactoryClass
              tlsProvider tlsClientAuthentication tlsKeyStoreType tlsTrustStoreType tlsKeyStore
              tlsKeyStorePasswordPath tlsTrustStore tlsTrustStorePasswordPath tlsCertificatePath
              tlsEnabledProtocols tlsEnabledCipherSuites tlsCertFilesRefreshDurationSeconds authorizedRoles
              saslJaasBookieSectionName saslJaasClientSectionName saslJaasAuditorSectionName
              saslJaasClientAllowedIds
            the HTTP server of a bookie is set up by bookie.admin.port and bookie.admin.bind
              httpServerEnabled httpServerPort httpServerHost httpServerClass httpServerTlsEnable
              httpServerKeyStorePath httpServerKeyStorePassword httpServerTrustStorePath
              httpServerTrustStorePassword
            a bookie always publishes statistics, at /metrics of its bookie.admin.port
              enableStatistics sanityCheckMetricsEnabled enableTaskExecutionStats statsProviderClass
              prometheusStatsHttpEnable prometheusStatsHttpAddress prometheusStatsHttpPort
              prometheusStatsLatencyRolloverSeconds exposeDefaultJVMMetrics codahaleStatsPrefix
              codahaleStatsOutputFrequencySeconds codahaleStatsGraphiteEndpoint codahaleStatsCSVEndpoint
              codahaleStatsSlf4jEndpoint codahaleStatsJmxEndpoint limitStatsLogging
            bookies replace lost copies by other rules; see the settings of bookie.repair
              auditorPeriodicBookieCheckInterval
              auditorPeriodicCheckInterval auditorPeriodicPlacementPolicyCheckInterval
              auditorReplicasCheckInterval auditorLedgerVerificationPercentage
              underreplicatedLedgerRecoveryGracePeriod rereplicationEntryBatchSize replicationRateByBytes
              openLedgerRereplicationGracePeriod lockReleaseOfFailedLedgerGracePeriod rwRereplicateBackoffMs
              storeSystemTimeAsLedgerUnderreplicatedMarkTime auditorMaxNumberOfConcurrentOpenLedgerOperations
              auditorAcquireConcurrentOpenLedgerOperationsTimeOutMSec
            it is for clients of BookKeeper, which read their own file
              numChannelsPerBookie clientConnectTimeoutMillis addEntryQuorumTimeoutSec
              firstSpeculativeReadTimeout maxSpeculativeReadTimeout speculativeReadTimeoutBackoffMultiplier
              firstSpeculativeReadLACTimeout maxSpeculativeReadLACTimeout reorderReadSequenceEnabled
              stickyReadSEnabled enableParallelRecoveryRead recoveryReadBatchSize explicitLacInterval
              reppDnsResolverClass networkTopologyScriptFileName networkTopologyScriptNumberArgs
              enforceMinNumFaultDomainsForWrite opportunisticStriping delayEnsembleChange
              disableEnsembleChangeFeatureName bookieHealthCheckEnabled bookieHealthCheckIntervalSeconds
              bookieErrorThresholdPerInterval diskWeightBasedPlacementEnabled getBookieInfoIntervalSeconds
              getBookieInfoTimeoutSecs ledgerMetadataVersion digestType passwd clientAuthProviderFactoryClass
              clientRole clientKeyStore clientKeyStoreType clientKeyStorePasswordPath clientTrustStore
              clientTrustStoreType clientTrustStorePasswordPath tlsHostnameVerificationEnabled
              startTLSTimeoutSecs
            """;

    private static final Map<String, String> REASONS = read();

    private StockKeys() {}

    /** Why {@code key} has no effect, as a clause; null if it is no such key. */
    static @Nullable String reason(String key) {
        boolean ofTables = key.startsWith("storageserver.") || key.startsWith("storage.") || key.startsWith("dlog.");
        return ofTables ? "BookKeeper's table service has no counterpart" : REASONS.get(key);
    }

    private static Map<String, String> read() {
        Map<String, String> reasons = new HashMap<>();
        String reason = "";
        for (String line : TABLE.lines().toList()) {
            if (line.startsWith(" ")) {
                for (String key : line.strip().split(" ")) {
                    reasons.put(key, reason);
                }
            } else {
                reason = line;
            }
        }
        return Map.copyOf(reasons);
    }
}
