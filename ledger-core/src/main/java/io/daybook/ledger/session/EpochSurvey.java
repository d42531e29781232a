package io.daybook.ledger.session;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.StreamEpochs;
import io.daybook.ledger.StreamEpochs.Connection;
import io.daybook.ledger.metadata.Membership;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Tag;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the {@link StreamEpochs} of the bookies that were last known to be registered.
 *
 * <p>Thread safety: confined to the loop.
 */
public final class EpochSurvey {
    private static final Logger LOG = LoggerFactory.getLogger(EpochSurvey.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    /** How long the other bookies are awaited once most have responded. */
    private static final Duration MINORITY_TIMEOUT = Duration.ofMillis(50);

    /** For how long a response shows that a bookie is reachable, even if it was too late for its survey. */
    private static final Duration REACHABLE_TIME = Duration.ofSeconds(5);

    /** For a longer period, all joins are requested. */
    private static final Duration MISSED_MAX = Duration.ofDays(365);

    /** What the surveys of one client share. */
    public static final class History {
        // The bookies that still owe a response to an earlier survey, and are not asked.
        private final Set<BookieId> overdue = new TreeSet<>();
        private final Map<BookieId, Contact> contacts = new TreeMap<>();
    }

    private record Contact(
            long nanos, Connection connection, @Nullable Duration sessionTimeout) {}

    private final ClientLoop clientLoop;
    private final List<Long> streams;
    private final Duration joinedWithin;
    private final Promise<StreamEpochs.Survey> result;
    private final Set<BookieId> bookies = new TreeSet<>();
    private final Set<BookieId> awaited = new TreeSet<>();
    private final History history;
    private final List<StreamEpochs> reports = new ArrayList<>();
    private int responded;

    /** Creates a survey for a client that may have {@code missed} the registrations of the last period. */
    public EpochSurvey(
            ClientLoop clientLoop,
            List<Long> streams,
            Duration missed,
            History history,
            Promise<StreamEpochs.Survey> result) {
        this.clientLoop = clientLoop;
        this.streams = streams;
        this.joinedWithin = missed.isNegative() || missed.compareTo(MISSED_MAX) > 0
                ? StreamEpochs.ALL_JOINS
                : missed.plus(StreamEpochs.Survey.REGISTRY_LAG).plus(StreamEpochs.Survey.DELAY_MAX);
        this.history = history;
        this.result = result;
    }

    /** Sends the requests. The result does not fail. */
    public void start() {
        Membership registered = clientLoop.membership();
        bookies.addAll(registered.writable().keySet());
        bookies.addAll(registered.readOnly().keySet());
        finishAfter(TIMEOUT);
        awaited.addAll(bookies);
        awaited.removeAll(history.overdue);
        List.copyOf(awaited).forEach(this::ask);
        finishIfComplete();
    }

    /** The request has the usual timeout, because one that times out can close its connection. */
    private void ask(BookieId bookie) {
        clientLoop
                .bookies()
                .call(
                        bookie,
                        new Request.BookieInfo(Tag.V2, 0, streams, joinedWithin),
                        Response.BookieInfo.class,
                        clientLoop.config().readTimeout())
                .whenComplete((response, failure) -> {
                    awaited.remove(bookie);
                    history.overdue.remove(bookie);
                    if (response != null) {
                        history.contacts.put(bookie, contactOf(response));
                    }
                })
                .onComplete(this::onResponse, failure -> {
                    LOG.debug("bookie {} is unreachable: {}", bookie, failure.getMessage());

                    finishIfComplete();
                });
    }

    private Contact contactOf(Response.BookieInfo response) {
        long now = result.loop().clock().nanos();
        StreamEpochs.Registry registry =
                response.epochs() == null ? null : response.epochs().registry();
        if (registry == null) {
            return new Contact(now, Connection.UNKNOWN, null);
        }
        return new Contact(
                now, registry.connected() ? Connection.CONNECTED : Connection.DISCONNECTED, registry.sessionTimeout());
    }

    private void onResponse(Response.BookieInfo response) {
        StreamEpochs report = response.epochs();
        if (report != null && report.epochs().size() == streams.size()) {
            reports.add(report);
        }
        if (++responded == bookies.size() / 2 + 1) {
            finishAfter(MINORITY_TIMEOUT);
        }
        finishIfComplete();
    }

    private void finishIfComplete() {
        if (awaited.isEmpty()) {
            finish();
        }
    }

    private void finishAfter(Duration timeout) {
        Loop.Timer timer = result.loop().schedule(timeout.toNanos(), this::finish);
        result.thenRun(timer::cancel);
    }

    private void finish() {
        history.overdue.addAll(awaited);
        long now = result.loop().clock().nanos();
        history.contacts.values().removeIf(contact -> now - contact.nanos() > REACHABLE_TIME.toNanos());
        List<Contact> reachable = bookies.stream()
                .map(history.contacts::get)
                .filter(Objects::nonNull)
                .toList();
        Duration sessionTimeout = reachable.stream()
                .filter(contact -> contact.connection() == Connection.CONNECTED)
                .flatMap(contact -> Stream.ofNullable(contact.sessionTimeout()))
                .min(Duration::compareTo)
                .orElse(null);
        result.complete(new StreamEpochs.Survey(
                bookies.size(),
                responded,
                reports,
                unlisted(),
                reachable.stream().map(Contact::connection).toList(),
                sessionTimeout));
    }

    private List<Duration> unlisted() {
        Map<String, Duration> joined = new TreeMap<>();
        for (StreamEpochs report : reports) {
            if (report.registry() != null) {
                report.registry()
                        .joined()
                        .forEach((id, age) -> joined.merge(id, age, BinaryOperator.minBy(Duration::compareTo)));
            }
        }
        bookies.forEach(bookie -> joined.remove(bookie.value()));
        return List.copyOf(joined.values());
    }
}
