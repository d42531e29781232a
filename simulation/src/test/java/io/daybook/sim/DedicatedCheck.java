package io.daybook.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.platform.commons.support.HierarchyTraversalMode.TOP_DOWN;

import java.lang.reflect.Method;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.ReflectionSupport;

/**
 * A scripted test that fails with a planted bug. It takes the place of a replay if random schedules need long to find
 * the bug, because it remains valid when the order of events changes.
 *
 * @param type the name of the test class, after {@code io.daybook.}
 * @param arguments the arguments of a parameterized test
 */
record DedicatedCheck(String bug, String type, String method, List<?> arguments) {
    static final List<DedicatedCheck> ALL = List.of(
            new DedicatedCheck(
                    "COORDINATOR_OMITS_BARRIER",
                    "sim.stream.GroupLogsTest",
                    "doesNotConfirmAnIsolatedOwnerThatWasReplaced"),
            new DedicatedCheck("BULK_FILE_RECYCLED", "bookie.server.BulkDataTest", "neverRecyclesAdoptedFile"),
            new DedicatedCheck(
                    "TELLS_BY_OFFSET", "sim.stream.KeyCompactionTest", "stillResolvesTheAppendOfARecentlyFencedWriter"),
            new DedicatedCheck(
                    "BELIEVES_FOR_EVER",
                    "sim.stream.OwnerLeaseTest",
                    "acknowledgesAppendsDuringMetadataOutageUntilLeaseExpires"),
            new DedicatedCheck(
                    "DELETES_AT_ONCE",
                    "sim.stream.TruncationTest",
                    "hidesTruncatedRecordsAndDeletesLedgersAfterReadGrace"),
            new DedicatedCheck("SHARES_AN_EPOCH", "sim.stream.OwnerSuccessionTest", "rejectsSecondClaimOfAnEpoch"),
            new DedicatedCheck(
                    "TRUNCATES_THE_LAST", "sim.stream.OwnerSuccessionTest", "truncationKeepsTheLastClosedSegment"),
            new DedicatedCheck(
                    "DELETES_BY_NAME", "sim.stream.ReusedNamesTest", "doesNotApplyLateRequestsToRecreatedStream"),
            new DedicatedCheck(
                    "TRUSTS_CACHED_NAME", "sim.stream.ReusedNamesTest", "doesNotRouteOldNameToRenamedStream"),
            new DedicatedCheck(
                    "TRUSTS_OWN_CLOCK",
                    "sim.stream.ClockSkewTest",
                    "expiresRecordsAndProducersOnTime",
                    List.of("janitor", 1, false)),
            new DedicatedCheck(
                    "KEEPS_TOO_LITTLE",
                    "sim.stream.RetentionTest",
                    "keepsBetweenOneAndTwoTimesTheSizeLimit",
                    List.of(64)),
            new DedicatedCheck(
                    "COMMITS_BEFORE_LAST_WRITE", "sim.stream.MergeTest", "keepsRecordsOpenReadersAndProducers"),
            new DedicatedCheck("MERGES_FIRST_PRODUCERS", "sim.stream.MergeTest", "keepsRecordsOpenReadersAndProducers"),
            new DedicatedCheck(
                    "COMMITS_CANCELLED", "sim.cluster.RestoreTest", "commitsNoMergeThatTheJanitorHasCancelled"),
            new DedicatedCheck(
                    "CANCELS_AFTER_RESTORE", "sim.cluster.RestoreTest", "keepsAMergeThatWasUnderWayDuringTheBackup"),
            new DedicatedCheck("PREFERS_OLDER_VERSIONS", "sim.cluster.RestoreTest", "takesTheNewestOfTwoMerges"),
            new DedicatedCheck(
                    "CANCELLED_IS_NOT_APPLIED",
                    "sim.stream.ProxyFailoverTest",
                    "resendsOnlyAppendsWithASequenceAfterAHang"),
            new DedicatedCheck(
                    "RESENDS_WITHOUT_SEQUENCE",
                    "sim.stream.ProxyFailoverTest",
                    "resendsOnlyAppendsWithASequenceAfterAHang"),
            new DedicatedCheck(
                    "TAIL_WITHOUT_BARRIER", "sim.stream.ProxyFailoverTest", "reportsNoStaleTailAtAFormerOwner"),
            new DedicatedCheck(
                    "EVICTION_ENDS_LEASE",
                    "sim.stream.ProxyFailoverTest",
                    "keepsTheFencedLedgerOfAnEvictedOwnerForItsLease"),
            new DedicatedCheck(
                    "EVICTS_WITHOUT_VERSION", "sim.stream.ProxyFailoverTest", "keepsAProxyThatOnlyItsPeersCannotReach"),
            new DedicatedCheck(
                    "COUNTS_OWN_PAUSE", "sim.stream.ProxyFailoverTest", "evictsNoProxyWhenAllPauseDuringAChallenge"),
            new DedicatedCheck(
                    "REGISTERS_IN_TWO_STEPS",
                    "sim.stream.ProxyFailoverTest",
                    "replacesTheRegistrationOfAnEarlierSessionAtomically"),
            new DedicatedCheck(
                    "EVICTS_OLDER_RELEASE", "sim.stream.ProxyFailoverTest", "neverEvictsAProxyThatWouldNotReturn"),
            new DedicatedCheck(
                    "KEEPS_RESPONSE_TIMEOUT", "sim.stream.ProxyFailoverTest", "evictsAtMostTwiceForPeriodicPauses"),
            new DedicatedCheck(
                    "RESTORES_WITHOUT_NEWEST_COPY",
                    "sim.cluster.DisasterTest",
                    "restoresTheArchivedRecordsAndSkipsTheOffsetsOfTheOthers"),
            new DedicatedCheck(
                    "RESTORES_WITHOUT_GAP",
                    "sim.cluster.DisasterTest",
                    "restoresTheArchivedRecordsAndSkipsTheOffsetsOfTheOthers"),
            new DedicatedCheck(
                    "KEEPS_CURSOR_IN_GAP",
                    "sim.cluster.DisasterTest",
                    "restoresTheArchivedRecordsAndSkipsTheOffsetsOfTheOthers"),
            new DedicatedCheck(
                    "REHEARSAL_ARCHIVES", "sim.cluster.DisasterTest", "aRehearsalChangesNoObjectAndAcceptsNoAppend"),
            new DedicatedCheck("MISSES_WIPE", "sim.ledger.DurableAuditTest", "refillsBookieWipedWhileNoAuditorRan"),
            new DedicatedCheck(
                    "COLLECTS_AFTER_RESTORE",
                    "bookie.server.RestoredMetadataTest",
                    "keepsALostLedgerWhoseIdWasReusedAndDeleted"),
            new DedicatedCheck(
                    "ACCEPTS_ANY_TOKEN",
                    "bookie.server.RestoredMetadataTest",
                    "acceptsOnlyTheStoredLedgersTokenOnANewConnectionDuringAnOutage"),
            new DedicatedCheck(
                    "IDLE_WRITER_STAYS", "sim.ledger.IdleWriterTest", "completesDrainWhileWriterIsIdle", List.of(0)));

    DedicatedCheck(String bug, String type, String method) {
        this(bug, type, method, List.of());
    }

    /** Sets the test up with the classes of {@code program}, and returns the failure of its method, or null. */
    @Nullable
    Throwable run(ClassLoader program) throws ClassNotFoundException {
        Class<?> testClass = program.loadClass("io.daybook." + type);
        Object test = ReflectionSupport.newInstance(testClass);
        List<Method> methods = ReflectionSupport.findMethods(
                testClass, candidate -> candidate.getName().equals(method), TOP_DOWN);
        assertThat(methods).as("%s.%s", type, method).hasSize(1);
        AnnotationSupport.findAnnotatedMethods(testClass, BeforeEach.class, TOP_DOWN)
                .forEach(setUp -> ReflectionSupport.invokeMethod(setUp, test));
        Throwable failure =
                catchThrowable(() -> ReflectionSupport.invokeMethod(methods.get(0), test, arguments.toArray()));
        // After a failure, the checks for leaks in a tear-down method would fail as well.
        if (failure == null) {
            AnnotationSupport.findAnnotatedMethods(testClass, AfterEach.class, TOP_DOWN)
                    .forEach(tearDown -> ReflectionSupport.invokeMethod(tearDown, test));
        }
        return failure;
    }
}
