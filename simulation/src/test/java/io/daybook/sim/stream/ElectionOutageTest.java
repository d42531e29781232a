package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Loop;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.service.LeaderOperations;
import io.daybook.proxy.service.StreamRef;
import io.daybook.sim.SimWorld;
import io.daybook.stream.LeaderOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterCommand;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Elected leaders under one fault at a time, directly and through proxies. */
class ElectionOutageTest {
    private static final List<String> PROXIES = List.of("http://p0", "http://p1");
    private static final WriterOptions NO_WAIT = WriterOptions.waiting(Duration.ZERO);

    private final StreamWorld world = new StreamWorld(7);
    private final SimWorld sim = world.sim;
    private final SimProxies proxies = new SimProxies(world, PROXIES);
    private final Namespace other = world.process("other");
    private final StreamId id = world.await(other.create("s")).id();

    @SuppressWarnings("deprecation")
    private Namespace client(String name, boolean proxied) {
        if (proxied) {
            proxies.heal();
            sim.runFor(Duration.ofSeconds(1));
        }
        Loop loop = sim.node(name).loop("client");
        return Daybook.of(proxied ? new SimProxyClient(proxies, loop, sim.random(name), () -> {}) : world.process(name))
                .namespace();
    }

    private StreamWriter leader(boolean proxied) {
        StreamWriter leader = world.await(client("leader", proxied).lead("s"));
        world.await(leader.append(LogRecord.of("a")));
        return leader;
    }

    private CompletableFuture<StreamWriter> standby(boolean proxied) {
        CompletableFuture<StreamWriter> standby = client("standby", proxied).lead("s");
        sim.runFor(Duration.ofSeconds(7));
        return standby;
    }

    private void assertStillLeads(StreamWriter leader, CompletableFuture<StreamWriter> standby) {
        sim.runFor(Duration.ofMinutes(1));
        assertThat(standby).isNotDone();
        assertThat(leader.closed()).isNotDone();
        assertThat(world.await(leader.append(LogRecord.of("b"))).firstOffset()).isEqualTo(1);
        leader.close();
        assertThat(world.await(standby).committedTail()).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource({"false,false,3", "false,false,120", "true,true,3", "true,true,120", "true,false,45", "false,true,45"})
    void keepsLeaderThroughAnOutageOfTheMetadataStore(boolean leaderProxied, boolean standbyProxied, int seconds) {
        StreamWriter leader = leader(leaderProxied);
        CompletableFuture<StreamWriter> standby = standby(standbyProxied);
        world.janitor();

        sim.metadata().outage(true);
        sim.runFor(Duration.ofSeconds(seconds));
        if (seconds > 10) {
            List.of("leader", "standby", "http://p0", "http://p1").forEach(sim.metadata()::expireSession);
        }
        sim.metadata().outage(false);

        assertStillLeads(leader, standby);
    }

    @Test
    void keepsLeaderWhenItsProxiesAreRestarted() {
        StreamWriter leader = leader(true);
        CompletableFuture<StreamWriter> standby = standby(true);

        for (String proxy : PROXIES) {
            proxies.restart(proxy);
            sim.runFor(Duration.ofSeconds(20));
        }

        assertStillLeads(leader, standby);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void replacesPausedLeaderAndNotifiesIt(boolean proxied) {
        StreamWriter leader = leader(proxied);
        CompletableFuture<StreamWriter> standby = standby(proxied);

        sim.node("leader").pause(Duration.ofSeconds(30));

        assertThat(sim.runUntil(standby::isDone, Duration.ofSeconds(15))).isTrue();
        assertThatThrownBy(() -> world.await(leader.closed())).isInstanceOf(StreamException.OwnershipLost.class);
        assertThat(world.await(world.await(standby).append(LogRecord.of("b"))).firstOffset())
                .isEqualTo(1);
    }

    @Test
    void admitsOtherWritersAfterLeaderHasClosedDuringAnOutage() {
        StreamWriter leader = leader(false);
        sim.metadata().outage(true);
        world.await(leader.close());

        sim.metadata().outage(false);
        sim.runFor(Duration.ofSeconds(10));

        assertThat(world.await(other.openWriter("s", NO_WAIT)).committedTail()).isEqualTo(1);
    }

    @Test
    void admitsOtherWritersAfterACandidateHasFailedToRecoverTheStream() {
        StreamWriter crashed = world.await(other.openWriter("s"));
        world.await(crashed.append(LogRecord.of("a")));
        crashed.abort();
        world.ledgers.recoveriesFail(true);

        assertThatThrownBy(() -> world.await(client("leader", false).lead("s", LeaderOptions.ofTerm(1))))
                .isInstanceOf(StreamException.Unavailable.class);

        world.ledgers.recoveriesFail(false);
        sim.runFor(Duration.ofSeconds(1));
        assertThat(world.await(other.openWriter("s", NO_WAIT)).committedTail()).isEqualTo(1);
    }

    @Test
    void keepsDirectLeaderForWhichAClientOfAProxyResigns() {
        StreamWriter leader = leader(false);
        CompletableFuture<StreamWriter> standby = standby(true);
        WriterCommand resign = WriterCommand.of(WriterCommand.Kind.RESIGN, LeaderOperations.guard(leader.epoch()));

        proxies.call((service, caller) -> service.writes().execute(caller, StreamRef.named("s"), resign));

        assertStillLeads(leader, standby);
    }

    @Test
    void failsExactTailUntilTheAppendOfACrashedLeaderIsRecovered() {
        AtomicBoolean crashes = new AtomicBoolean();
        Namespace namespace = world.process("leader", () -> {
            if (crashes.getAndSet(false)) {
                sim.node("leader").kill();
            }
        });
        StreamWriter leader = world.await(namespace.lead("s"));
        world.await(leader.append(LogRecord.of("a")));
        sim.runFor(Duration.ofMillis(100));
        crashes.set(true);
        leader.append(LogRecord.of("b"));
        sim.runFor(Duration.ofMillis(100));
        LogStream stream = world.await(other.open("s"));

        assertThatThrownBy(() -> world.await(stream.exactTail())).isInstanceOf(StreamException.Unavailable.class);

        client("standby", false).lead("s");
        assertThat(world.await(stream.exactTail())).isEqualTo(2);
    }

    @Test
    void failsStandbyOfADeletedStreamAndPurgesTheLease() {
        leader(false);
        CompletableFuture<StreamWriter> standby = standby(false);
        world.janitor();

        world.await(other.delete("s"));

        assertThatThrownBy(() -> world.await(standby)).isInstanceOf(StreamException.Deleted.class);
        assertThat(sim.runUntil(() -> sim.metadata().node(world.layout().leases(id)) == null, Duration.ofDays(2)))
                .isTrue();
    }
}
