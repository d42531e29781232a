package io.daybook.benchmarks.failover;

import io.daybook.benchmarks.child.Child;
import io.daybook.benchmarks.compare.KafkaCluster;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** Stock Kafka under test. The broker to fail (the victim) coordinates the groups and leads a partition per topic. */
final class KafkaSubject implements FailoverSubject {
    private final FailoverPlan plan;
    private final KafkaCluster cluster;
    private final KafkaClientLoad clients;
    private int victim;
    // The number of extra partitions that are still to be created for KILL_MANY. The first victim will lead them.
    private int partitionsToAdd;
    private int leaderOfMany = -1;

    KafkaSubject(FailoverPlan plan, KafkaCluster cluster, KafkaClientLoad clients, int furtherPartitions) {
        this.partitionsToAdd = furtherPartitions;
        this.plan = plan;
        this.cluster = cluster;
        this.clients = clients;
    }

    @Override
    public Map<String, List<CheckedLog>> logs() {
        return clients.logs();
    }

    @Override
    public void create(LoadSession session) {
        clients.create(session);
    }

    @Override
    public String prepare(LoadSession session) throws IOException {
        if (cluster.process(victim).waitForExit(0)) {
            cluster.restartNode(victim);
        }
        clients.restoreLeaders(session);
        clients.start(session);
        session.awaitResumed();
        victim = cluster.nodeAt(clients.coordinatorPort());
        if (partitionsToAdd > 0) {
            leaderOfMany = victim;
            clients.addManyPartitions(partitionsToAdd, clients.coordinatorPort(), session);
            partitionsToAdd = 0;
            session.awaitResumed();
        }
        if (leaderOfMany >= 0 && victim != leaderOfMany) {
            throw new IOException(
                    "the coordinator has not returned to the leader of the partitions; use an idle machine");
        }
        session.runFor(plan.warmup());
        return cluster.process(victim).name() + " is the coordinator";
    }

    @Override
    public boolean victimHasReaders() {
        // Consumers read from the leaders of their partitions.
        return true;
    }

    @Override
    public void inject(FailoverFault fault, LoadSession session) throws IOException {
        Child broker = cluster.process(victim);
        switch (fault) {
            case NONE -> session.runFor(plan.baseline());
            case KILL, KILL_MANY -> broker.kill();
            case KILL_RESTART -> {
                broker.kill();
                cluster.restartNode(victim);
            }
            case TERM -> broker.stop();
            case HANG -> Suspension.untilResumed(List.of(broker), session);
            default -> throw new IllegalArgumentException("the fault %s does not apply to brokers".formatted(fault));
        }
    }

    @Override
    public FailoverReport.Takeovers takeovers() {
        return new FailoverReport.Takeovers(null, null);
    }

    @Override
    public void readBack(LoadSession session) {
        clients.readBack(session);
    }
}
