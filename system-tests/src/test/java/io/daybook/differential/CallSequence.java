package io.daybook.differential;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The calls of one seed.
 *
 * <p>Only Daybook is restarted, and must then respond like the Kafka broker that kept running. A killed Kafka broker
 * would be no reference, because it can forget a recent DeleteRecords.
 */
public final class CallSequence {
    private static final int STEPS = 120;

    /** A part of a sequence. */
    @FunctionalInterface
    interface Action {
        void run() throws Exception;
    }

    /** Stops Daybook with SIGKILL or SIGTERM, and starts it again at the same address. */
    @FunctionalInterface
    public interface Restarter {
        void restart(boolean kill) throws Exception;
    }

    private final Draws draws;
    private final BrokerPair pair;
    private final TopicSteps topics;
    private final ConfigSteps configs;
    private final ProduceSteps produce;
    private final FetchSteps fetch;
    private final GroupSteps groups;
    private final List<Action> weighted = new ArrayList<>();

    private CallSequence(BrokerPair pair, Draws draws) {
        this.draws = draws;
        this.pair = pair;
        this.topics = new TopicSteps(pair, draws);
        this.configs = new ConfigSteps(pair, draws);
        this.produce = new ProduceSteps(pair, draws, topics);
        this.fetch = new FetchSteps(pair, draws, topics);
        this.groups = new GroupSteps(pair, draws, topics);
        OffsetSteps offsets = new OffsetSteps(pair, draws, topics);
        ClientSteps clients = new ClientSteps(pair, draws, topics);
        add(6, topics::createAny);
        add(2, topics::grow);
        add(2, topics::deleteAny);
        add(4, topics::describe);
        add(3, topics::describeLogDirectories);
        add(3, configs::replace);
        add(4, configs::alter);
        add(25, produce::produce);
        add(2, produce::produceLarge);
        add(20, fetch::fetch);
        add(2, () -> fetch.follow(this::produceAndThink));
        add(8, offsets::list);
        add(3, offsets::deleteRecords);
        add(12, groups::administer);
        add(2, () -> groups.asMember(groups::administer));
        add(2, clients::produce);
        add(2, () -> clients.consume(groups.findGroup()));
    }

    private void add(int weight, Action action) {
        weighted.addAll(Collections.nCopies(weight, action));
    }

    /**
     * Runs the calls of a seed that these brokers have not seen.
     *
     * @throws AssertionError with the seed and all steps, if a step fails or shows an unlisted difference
     */
    public static void compare(long seed, String kafkaAddress, String daybookAddress, Restarter restarter)
            throws IOException {
        try (var kafka = new ComparedBroker(kafkaAddress);
                var daybook = new ComparedBroker(daybookAddress)) {
            Draws draws = new Draws(seed);
            BrokerPair pair = new BrokerPair(kafka, daybook, draws);
            pair.verify("seed " + seed, () -> new CallSequence(pair, draws).run(restarter, seed % 2 != 0));
        }
    }

    private void run(Restarter restarter, boolean kill) throws Exception {
        topics.createFirst();
        configs.create();
        int restartStep = draws.between(STEPS / 3, STEPS - 10);
        for (int step = 0; step < STEPS; step++) {
            if (step == restartStep) {
                groups.asMember(() -> {
                    groups.deleteUnused();
                    produce.produce();
                    pair.restart(restarter, kill, this::recover);
                });
            }
            draws.of(weighted).run();
        }
        fetch.fetchEverything();
        configs.describe();
        topics.deleteAll();
        topics.delete(configs.topic());
    }

    /** Starts with a random call, and ends when all partitions and groups have been served. */
    private void recover() throws Exception {
        draws.of(List.<Action>of(fetch::fetchEverything, groups::list, produce::produce))
                .run();
        fetch.fetchEverything();
        groups.list();
    }

    /** Leaves a consumer idle while records arrive. */
    private void produceAndThink() throws Exception {
        produce.produce();
        int millis = draws.oneIn(5) ? draws.between(1_100, 2_500) : draws.between(0, 30);
        pair.think(millis);
        produce.produce();
    }
}
