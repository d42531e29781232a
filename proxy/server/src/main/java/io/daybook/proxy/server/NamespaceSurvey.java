package io.daybook.proxy.server;

import io.daybook.admin.cluster.NamespaceSource;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.namespace.metadata.ClusterBinding;
import io.daybook.namespace.metadata.DutyReports;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.UnplaceableStreams;
import io.daybook.namespace.ownership.Instances;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.proto.AffectedStream;
import io.daybook.stream.metadata.proto.Duty;
import io.daybook.stream.metadata.proto.DutyProblem;
import io.daybook.stream.metadata.proto.DutyReport;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the proxies, the janitor and the problems of every namespace of a cluster, for the console and
 * {@code cluster status}.
 *
 * @param streamRoot the path below which the namespaces are stored
 */
public record NamespaceSurvey(String streamRoot) implements NamespaceSource {
    private static final int PARALLELISM = 16;

    @Override
    public Promise<List<NamespaceState>> read(MetaStore store, ClusterLayout cluster, Loop loop) {
        return store.childrenOrEmpty(cluster.root() + "/cookies", loop)
                .thenCompose(bookies -> ClusterBinding.namespaces(store, cluster, streamRoot, loop)
                        .thenCompose(layouts -> Async.map(
                                loop,
                                layouts,
                                PARALLELISM,
                                layout -> unplaceable(store, layout, bookies.size(), loop)
                                        .thenCompose(streams -> new DutyReports(store, layout, loop)
                                                .read()
                                                .thenCompose(
                                                        reports -> read(store, layout, streams, reports, loop))))));
    }

    private static Promise<List<UnplaceableStream>> unplaceable(
            MetaStore store, NamespaceLayout layout, int bookies, Loop loop) {
        return new UnplaceableStreams(store, layout)
                .read(bookies, loop)
                .thenApply(streams -> streams.stream()
                        .map(stream -> new UnplaceableStream(
                                stream.name(), stream.config().replication()))
                        .toList());
    }

    private Promise<NamespaceState> read(
            MetaStore store,
            NamespaceLayout layout,
            List<UnplaceableStream> unplaceable,
            List<DutyReport> reports,
            Loop loop) {
        return store.childrenOrEmpty(layout.streams(), loop)
                .thenCompose(buckets -> store.get(layout.leader(), loop)
                        .thenCompose(leader -> Instances.registered(store, layout, loop)
                                .thenApply(instances -> new NamespaceState(
                                        layout.name(),
                                        !buckets.isEmpty(),
                                        leader == null ? null : new String(leader.data(), StandardCharsets.UTF_8),
                                        proxies(instances),
                                        unplaceable,
                                        problems(reports),
                                        streamRoot.equals(NamespaceConfig.DEFAULT.streamRoot()) ? null : streamRoot))));
    }

    private static List<DutyTrouble> problems(List<DutyReport> reports) {
        List<DutyTrouble> problems = new ArrayList<>();
        for (DutyReport report : reports) {
            for (DutyProblem problem : report.getProblemsList()) {
                Work work = work(problem.getDuty());
                if (work != null && problem.getStreamsCount() > 0) {
                    AffectedStream first = problem.getStreams(0);
                    problems.add(new DutyTrouble(
                            work,
                            report.getJanitor(),
                            problem.getCount(),
                            first.getStreamId() == 0 ? "" : new StreamId(first.getStreamId()).toString(),
                            first.getName(),
                            first.getCause(),
                            problem.getSinceMs()));
                }
            }
        }
        return problems;
    }

    /** Converts a janitor's duty. Returns null for a duty that only a later release knows. */
    private static @Nullable Work work(Duty duty) {
        return switch (duty) {
            case DUTY_RECOVERY -> Work.RECOVERY;
            case DUTY_RETENTION -> Work.RETENTION;
            case DUTY_PURGE -> Work.PURGE;
            case DUTY_COMPACTION -> Work.COMPACTION;
            case DUTY_ARCHIVE -> Work.ARCHIVE;
            case DUTY_UNSPECIFIED, UNRECOGNIZED -> null;
        };
    }

    /** Returns the newest registration per URL. A crashed proxy stays registered until its old session expires. */
    private static List<RegisteredProxy> proxies(List<Instances.Registered> instances) {
        return instances.stream()
                .filter(instance -> instance.address().matches("https?://.*"))
                .filter(instance -> instances.stream()
                        .noneMatch(other -> other.address().equals(instance.address())
                                && other.startedMillis() > instance.startedMillis()))
                .map(instance -> new RegisteredProxy(
                        instance.address(),
                        adminPort(instance.adminAddress()),
                        instance.version().isEmpty() ? null : instance.version()))
                .sorted(Comparator.comparing(RegisteredProxy::url))
                .toList();
    }

    private static @Nullable HostPort adminPort(String address) {
        try {
            return HostPort.parse(address);
        } catch (IllegalArgumentException absentOrMalformed) {
            return null;
        }
    }
}
