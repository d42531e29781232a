package io.daybook.cli.stock;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The BookKeeper configuration keys that have no equivalent in Daybook, each with the reason or the alternative. */
final class StockKeys {

    /** Each unindented line is a reason. The indented lines below it list the keys that it applies to. */
    private static final String TABLE = """
            thread counts depend on the number of processors and on bookie.loops
              serverNumIOThreads numAddWorkerThreads numReadWorkerThreads numLongPollWorkerThreads
              numHighPriorityWorkerThreads numJournalCallbackThreads numWorkerThreads numIOThreads
            requests in flight are limited in bytes, by the setting 'memory'
              maxPendingReadRequestsPerThread maxPendingAddRequestsPerThread maxAddsInProgressLimit
              maxReadsInProgressLimit journalQueueSize readWorkerThreadsThrottlingEnabled throttle
              waitTimeoutOnResponseBackpressureMs closeChannelOnResponseTimeout waitTimeoutOnBackpressureMs
            bookie.frame-size-max sets this limit
              maxBatchReadSize
            idle threads always sleep
              enableBusyWait
            timers and buffers are not configurable
              requestTimerTickDurationMs requestTimerNumTicks timeoutMonitorIntervalSec serverTcpLinger
              byteBufAllocatorSizeInitial byteBufAllocatorSizeMin byteBufAllocatorSizeMax
              allocatorPoolingPolicy allocatorPoolingConcurrency allocatorOutOfMemoryPolicy
              allocatorLeakDetectionPolicy clientSendBufferSize clientReceiveBufferSize
              clientWriteBufferLowWaterMark clientWriteBufferHighWaterMark bookieDeathWatchInterval
            this feature is always enabled
              serverTcpNoDelay serverSockKeepalive clientTcpNoDelay clientSockKeepalive
              readOnlyModeEnabled enableDigestTypeAutodetection allowMultipleDirsUnderSameDiskPartition
              bookieAddressResolverEnabled enableBookieAddressTracking allowEphemeralPorts
              storeSystemTimeAsLedgerCreationTime verifyMetadataOnGC batchReadEnabled
            a bookie always listens on its port
              enableLocalTransport disableServerSocketBind
            Daybook has no plug-ins
              extraServerComponents ignoreExtraServerComponentsStartupFailures
            any user with write access to the directories can start the bookie
              permittedStartupUsers
            the retry backoff and request rate are not configurable
              zkRetryBackoffStartMs zkRetryBackoffMaxMs zkRequestRateLimit
            this locates the metadata only if metadataServiceUri is not set
              zkServers zkLedgersRootPath ledgerManagerFactoryClass ledgerManagerType
            the cluster's layout is read with BookKeeper's unshaded class names
              allowShadedLedgerManagerFactoryClass shadedLedgerManagerFactoryClassPrefix
            every entry is written to the journal and synced before it is acknowledged
              journalWriteData journalSyncData journalPageCacheFlushIntervalMSec
            the journal groups the writes that arrive during the previous sync
              journalAdaptiveGroupWrites journalMaxGroupWaitMSec journalBufferedEntriesThreshold
              journalFlushWhenQueueEmpty
            the journal has its own format and reuses its files
              journalMaxBackups journalPreAllocSizeMB journalWriteBufferSizeKB journalRemoveFromPageCache
              journalAlignmentSize journalFormatVersionToWrite journalChannelProvider
            there is only one storage engine, which keeps its index in the first data directory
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
            the write caches are a share of the setting 'memory'
              skipListSizeLimit skipListArenaChunkSize skipListArenaMaxAllocSize
            bookie.storage.read-ahead sets the read-ahead in bytes
              dbStorage_readAheadCacheBatchSize
            a bookie's number of directories is fixed at its first start; add another bookie instead
              allowStorageExpansion
            garbage collection and compaction work differently; bookie.gc.wait sets their interval
              gcWaitTime gcOverreplicatedLedgerWaitTime isForceGCAllowWhenNoSpace minorCompactionThreshold
              minorCompactionInterval minorCompactionMaxTimeMillis majorCompactionThreshold
              majorCompactionInterval majorCompactionMaxTimeMillis compactionRate compactionRateByEntries
              compactionRateByBytes isThrottleByBytes compactionMaxOutstandingRequests forceAllowCompaction
              useTransactionalCompaction useTargetEntryLogSizeForGc gcEntryLogMetadataCacheEnabled
              gcEntryLogMetadataCachePath gcOverreplicatedLedgerMaxConcurrentRequests
            a bookie automatically becomes read-only while one of its disks has less than 512 MiB free
              diskUsageThreshold diskUsageWarnThreshold diskUsageLwmThreshold diskCheckInterval
              minUsableSizeForEntryLogCreation minUsableSizeForIndexFileCreation
              minUsableSizeForHighPriorityWrites readOnlyModeOnAnyDiskFullEnabled persistBookieStatusEnabled
            all entries are scrubbed once a week
              localScrubInterval
            this applies only with tlsProviderFactoryClass
              tlsClientAuthentication tlsKeyStoreType tlsTrustStoreType tlsKeyStore tlsTrustStore
              tlsCertificatePath
            TLS works differently; see the bookie.tls settings
              tlsProvider tlsKeyStorePasswordPath tlsTrustStorePasswordPath tlsEnabledProtocols
              tlsEnabledCipherSuites tlsCertFilesRefreshDurationSeconds
            this applies only with bookieAuthProviderFactoryClass; see the bookie.access settings
              authorizedRoles
              saslJaasBookieSectionName saslJaasClientSectionName saslJaasAuditorSectionName
              saslJaasClientAllowedIds
            bookie.admin.port and bookie.admin.bind configure a bookie's HTTP server
              httpServerEnabled httpServerPort httpServerHost httpServerClass httpServerTlsEnable
              httpServerKeyStorePath httpServerKeyStorePassword httpServerTrustStorePath
              httpServerTrustStorePassword
            a bookie always serves its metrics at /metrics on bookie.admin.port
              enableStatistics sanityCheckMetricsEnabled enableTaskExecutionStats statsProviderClass
              prometheusStatsHttpEnable prometheusStatsHttpAddress prometheusStatsHttpPort
              prometheusStatsLatencyRolloverSeconds exposeDefaultJVMMetrics codahaleStatsPrefix
              codahaleStatsOutputFrequencySeconds codahaleStatsGraphiteEndpoint codahaleStatsCSVEndpoint
              codahaleStatsSlf4jEndpoint codahaleStatsJmxEndpoint limitStatsLogging
            auto-recovery works differently; see the bookie.repair settings
              auditorPeriodicBookieCheckInterval
              auditorPeriodicCheckInterval auditorPeriodicPlacementPolicyCheckInterval
              auditorReplicasCheckInterval auditorLedgerVerificationPercentage
              underreplicatedLedgerRecoveryGracePeriod rereplicationEntryBatchSize replicationRateByBytes
              openLedgerRereplicationGracePeriod lockReleaseOfFailedLedgerGracePeriod rwRereplicateBackoffMs
              storeSystemTimeAsLedgerUnderreplicatedMarkTime auditorMaxNumberOfConcurrentOpenLedgerOperations
              auditorAcquireConcurrentOpenLedgerOperationsTimeOutMSec
            this is a setting of BookKeeper's client, which reads its own file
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

    /** Returns why {@code key} has no effect, as a clause, or null if the key is not listed. */
    static @Nullable String reason(String key) {
        boolean ofTableService =
                key.startsWith("storageserver.") || key.startsWith("storage.") || key.startsWith("dlog.");
        return ofTableService ? "Daybook has no equivalent of BookKeeper's table service" : REASONS.get(key);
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
