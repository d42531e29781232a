package io.daybook.proxy.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LeaderOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The leaders of {@link Daybook#lead}, against rivals with either client. */
@SuppressWarnings("NullAway.Init") // assigned before the tests
class ElectionContractTest extends ClientContract {
    /** With this lease, a test ends only if no standby has to wait for it. */
    private static final LeaderOptions ELECTED = LeaderOptions.ELECTION.withLease(Duration.ofHours(1));

    private static Daybook direct;
    private static Daybook proxied;

    @BeforeAll
    static void connectRivals() {
        direct = ClientKind.DIRECT.connect();
        proxied = ClientKind.PROXY.connect();
    }

    @AfterAll
    static void disconnectRivals() {
        direct.close();
        proxied.close();
    }

    private static Daybook client(ClientKind kind) {
        return kind == ClientKind.DIRECT ? direct : proxied;
    }

    private List<String> stored(ClientKind follower) {
        try (LogReader reader = client(follower).openReader(name)) {
            return texts(reader.toExactTail());
        }
    }

    @ParameterizedTest
    @EnumSource(ClientKind.class)
    void electsStandbyWhenTheLeaderCloses(ClientKind rival) {
        createWith("a");
        CompletableFuture<StreamWriter> standby;
        try (LogWriter leader = daybook.lead(name, ELECTED)) {
            standby = client(rival).namespace().lead(name, ELECTED);
            assertThat(leader.committedTail()).isEqualTo(1);
            leader.append("b");
            assertThat(stored(rival)).containsExactly("a", "b");
            assertThat(standby).isNotDone();
        }

        StreamWriter next = await(standby);
        assertThat(next.committedTail()).isEqualTo(2);
        await(next.close());
        try (LogWriter plain = daybook.openWriter(name)) {
            assertThat(plain.append("c").firstOffset()).isEqualTo(2);
        }
    }

    @Test
    void electsStandbyWhenTheLeaderClosesItsConnection() {
        createWith();
        CompletableFuture<AppendResult> last;
        try (Daybook leaving = kind.connect()) {
            last = leaving.lead(name, ELECTED).appendAsync("a");
        }

        try (LogWriter next = daybook.lead(name, ELECTED)) {
            assertThat(next.committedTail()).isEqualTo(await(last).lastOffset() + 1);
        }
    }

    @Test
    void electsNoStandbyThatHasGivenUp() {
        createWith();
        try (LogWriter leader = daybook.lead(name, ELECTED)) {
            CompletableFuture<StreamWriter> cancelled = daybook.namespace().lead(name, LeaderOptions.ELECTION);
            leader.append("a");
            cancelled.cancel(false);
            leader.append("b");
        }

        try (LogWriter next = daybook.lead(name, ELECTED)) {
            assertThat(next.committedTail()).isEqualTo(2);
        }
    }

    @ParameterizedTest
    @EnumSource(ClientKind.class)
    void refusesLowerTermWithoutFencingTheLeader(ClientKind rival) {
        createWith();
        try (LogWriter leader = daybook.lead(name, LeaderOptions.ofTerm(2))) {
            leader.append("a");
            long epoch = daybook.describe(name).epoch();

            assertThatThrownBy(() -> client(rival).lead(name, LeaderOptions.ofTerm(1)))
                    .isInstanceOfSatisfying(
                            StreamException.FenceRejected.class,
                            refused -> assertThat(refused.actual()).isEqualTo(2));

            leader.append("b");
            assertThat(daybook.describe(name).epoch()).isEqualTo(epoch);
        }
        assertThatThrownBy(() -> client(rival).lead(name, LeaderOptions.ofTerm(1)))
                .isInstanceOf(StreamException.FenceRejected.class);
        assertThat(stored(rival)).containsExactly("a", "b");
    }

    @Test
    void treatsTermsAndFencingTokensAlike() {
        daybook.createIfMissing(name, defaults -> defaults.withFenceRequired(true));
        try (LogWriter fenced = daybook.openWriter(name, WriterOptions.takingOver())) {
            fenced.fence(5);

            assertThatThrownBy(() -> daybook.lead(name, LeaderOptions.ofTerm(4)))
                    .isInstanceOf(StreamException.FenceRejected.class);
            fenced.append(records("a"), AppendOptions.DEFAULT.withFence(5));
        }

        try (LogWriter leader = daybook.lead(name, LeaderOptions.ofTerm(6))) {
            leader.append("b");
        }

        try (LogWriter stale = daybook.openWriter(name)) {
            assertThatThrownBy(() -> stale.append(records("c"), AppendOptions.DEFAULT.withFence(5)))
                    .isInstanceOf(StreamException.FenceRejected.class);
        }
    }

    @ParameterizedTest
    @EnumSource(ClientKind.class)
    void notifiesIdleLeaderOfItsReplacementAndFencesItsOperations(ClientKind rival) {
        createWith("a");
        LogWriter former = daybook.lead(name, LeaderOptions.ofTerm(1));
        former.setProperty("latest", "0");

        try (LogWriter next = client(rival).lead(name, LeaderOptions.ofTerm(2))) {
            next.setProperty("latest", "1");
            assertThatFailureOf(former.closed()).isInstanceOf(StreamException.OwnershipLost.class);
        }

        assertThatThrownBy(() -> former.setProperty("latest", "stale"))
                .isInstanceOf(StreamException.OwnershipLost.class);
        assertThatThrownBy(() -> former.truncate(1)).isInstanceOf(StreamException.OwnershipLost.class);
        assertThatThrownBy(() -> former.append("stale")).isInstanceOf(StreamException.OwnershipLost.class);
        assertThat(daybook.describe(name).config().properties()).isEqualTo(Map.of("latest", "1"));
        assertThat(stored(rival)).containsExactly("a");
    }

    @Test
    void refusesPropertyOfWriterThatHasNotNoticedItsReplacement() {
        createWith();
        LogWriter former = daybook.openWriter(name, WriterOptions.takingOver());
        former.append("a");
        daybook.lead(name, LeaderOptions.ofTerm(1)).close();

        assertThatThrownBy(() -> former.setProperty("latest", "stale"))
                .isInstanceOf(StreamException.OwnershipLost.class);
        assertThat(daybook.describe(name).config().properties()).isEmpty();
    }

    @Test
    void appliesPropertiesInOrderAndSurvivesAnInvalidOne() {
        createWith();
        try (LogWriter leader = daybook.lead(name, ELECTED)) {
            List<CompletableFuture<Void>> changes = IntStream.range(0, 10)
                    .mapToObj(i -> leader.async().setProperty("key" + i % 3, i == 9 ? null : "v" + i))
                    .toList();
            changes.forEach(ClientContract::await);

            assertThatThrownBy(() -> leader.setProperty("large", "x".repeat(5_000)))
                    .isInstanceOf(StreamException.Invalid.class);
            leader.append("a");
        }
        assertThat(daybook.describe(name).config().properties()).isEqualTo(Map.of("key1", "v7", "key2", "v8"));
    }

    @Test
    void refusesOtherWritersAfterTheLeaderHasCrashedUntilOneTakesOver() {
        createWith();
        LogWriter crashed = daybook.lead(name, LeaderOptions.ofTerm(1));
        crashed.append("a");
        crashed.abort();

        assertThatThrownBy(() -> direct.openWriter(name, WriterOptions.waiting(Duration.ZERO)))
                .isInstanceOf(StreamException.Owned.class)
                .hasMessageContaining("excludes other writers");
        try (LogWriter shared = proxied.openWriter(name)) {
            assertThatThrownBy(() -> shared.append("stranger")).isInstanceOf(StreamException.FenceRejected.class);
            assertThatThrownBy(() -> shared.fence(9)).isInstanceOf(StreamException.FenceRejected.class);
            assertThatThrownBy(() -> shared.truncate(1)).isInstanceOf(StreamException.FenceRejected.class);
            assertThatThrownBy(() -> shared.setProperty("k", "v")).isInstanceOf(StreamException.Invalid.class);
        }

        try (LogWriter operator = daybook.openWriter(name, WriterOptions.takingOver())) {
            assertThat(operator.append("b").firstOffset()).isEqualTo(1);
        }
    }

    @Test
    void letsTakeoverReplaceAnElectedLeaderWhoseStandbyWaitsForThatWriter() {
        createWith();
        LogWriter leader = daybook.lead(name, LeaderOptions.ELECTION.withLease(Duration.ofSeconds(2)));
        CompletableFuture<StreamWriter> standby;

        try (LogWriter operator = direct.openWriter(name, WriterOptions.takingOver())) {
            standby = daybook.namespace().lead(name, ELECTED);
            assertThatFailureOf(leader.closed()).isInstanceOf(StreamException.OwnershipLost.class);
            operator.append("a");
            assertThat(standby).isNotDone();
        }

        assertThat(await(standby).committedTail()).isEqualTo(1);
        await(await(standby).close());
    }

    @Test
    void electsStandbyAfterATakeoverWithoutWaitingForTheLeaseOfACrashedLeader() throws Exception {
        createWith();
        String uri = ClientKind.proxyUrl() + "/v1/streams/" + name + ":lead?lease=1h";
        HttpRequest lead = HttpRequest.newBuilder(URI.create(uri))
                .POST(HttpRequest.BodyPublishers.noBody())
                .build();
        assertThat(HttpClient.newHttpClient()
                        .send(lead, HttpResponse.BodyHandlers.discarding())
                        .statusCode())
                .isEqualTo(200);

        daybook.openWriter(name, WriterOptions.takingOver()).close();

        daybook.lead(name, ELECTED).close();
    }

    @Test
    void endsTheLeadershipAtAFailedAppend() {
        createWith();
        LogWriter leader = daybook.lead(name, ELECTED);

        assertThatThrownBy(() -> leader.append(records("a"), AppendOptions.DEFAULT.withExpectedOffset(7)))
                .isInstanceOf(StreamException.ConditionFailed.class);

        assertThatFailureOf(leader.closed()).isInstanceOf(StreamException.ConditionFailed.class);
        daybook.lead(name, ELECTED).close();
    }

    @Test
    void failsForMissingOrSealedStream() {
        assertThatThrownBy(() -> daybook.lead(name)).isInstanceOf(StreamException.NotFound.class);
        createWith();
        daybook.lead(name, ELECTED).seal();

        assertThatThrownBy(() -> daybook.lead(name)).isInstanceOf(StreamException.SealedStream.class);
    }

    @ParameterizedTest
    @EnumSource(ClientKind.class)
    void includesEveryAcknowledgedAppendInTheExactTail(ClientKind follower) {
        createWith();
        LogStream stream = client(follower).open(name);
        try (LogWriter leader = daybook.lead(name, ELECTED)) {
            for (int i = 1; i <= 20; i++) {
                leader.append("a");
                assertThat(await(stream.exactTail())).isEqualTo(i);
            }
        }
    }

    @Test
    void createsStreamFromTheDefaultsOnlyOnce() {
        assertThat(await(namespace.createIfMissing(name, defaults -> defaults.withProperty("k", "first"))))
                .isTrue();
        assertThat(daybook.createIfMissing(name, defaults -> defaults.withProperty("k", "second")))
                .isFalse();

        await(await(namespace.lead(name)).close());
        assertThat(daybook.describe(name).config()).isEqualTo(daybook.defaults().withProperty("k", "first"));
    }

    @Test
    void recognizesKeysAndTombstones() {
        createWith();
        try (LogWriter leader = daybook.lead(name, ELECTED);
                LogReader reader = daybook.openReader(name)) {
            leader.append(LogRecord.of("").withKey("größe"));
            leader.append(LogRecord.tombstone("größe"));
            leader.append("a");

            assertThat(reader.toExactTail())
                    .map(record -> record.keyText() + " " + (record.key() != null) + " " + record.isTombstone())
                    .containsExactly("größe true false", "größe true true", " false false");
        }
    }
}
