package io.daybook.ledger.write;

import static io.daybook.ledger.write.AppendHarness.id;
import static io.daybook.ledger.write.AppendHarness.ids;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerState;
import io.daybook.ledger.Replication;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.recover.StateMachine;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Brings a writer into the situations of the test resource state-machines.md. Each starts with the bookies b1, b2 and
 * b3, where b3 has replaced b0, and with entry 0 confirmed without b3's acknowledgement.
 */
public final class WriterSituation implements StateMachine.Driven {
    private final AppendHarness h;
    private final AppendProtocol<String> writer;
    // The bookie that has not yet responded to the add of the entry below.
    private String bookie = "b3";
    private long entry = 0;

    private WriterSituation(int changesMax) {
        h = new AppendHarness(Replication.DEFAULT, changesMax, "b1", "b2", "b0").spare("b3");
        writer = h.protocol;
        h.append();
        h.failAdd("b0", 0);
        h.commit();
        h.ok("b1", 0);
        h.ok("b2", 0);
    }

    private static WriterSituation idle() {
        return new WriterSituation(32);
    }

    private static WriterSituation run(int changesMax) {
        WriterSituation s = new WriterSituation(changesMax);
        s.h.append();
        s.h.append();
        s.h.ok("b1", 1);
        s.h.answer("b1", 2, Status.BUSY);
        return s.awaiting("b2", 1);
    }

    private WriterSituation awaiting(String whom, long which) {
        bookie = whom;
        entry = which;
        return this;
    }

    private WriterSituation then(Consumer<WriterSituation> step) {
        step.accept(this);
        return this;
    }

    private WriterSituation changing() {
        h.spare("b4");
        h.failAdd("b3", 1);
        return this;
    }

    public static StateMachine<WriterSituation> machine() {
        StateMachine<WriterSituation> m = new StateMachine<>(AppendProtocol.class);
        m.situation("idle", WriterSituation::idle);
        m.situation("running", () -> run(32));
        m.situation("running, last change used", () -> run(1));
        m.situation("degraded", () -> run(32).then(s -> s.h.failAdd("b3", 1)));
        m.situation("sealing", () -> run(32).then(s -> s.writer.sealFragment()));
        m.situation("draining", () -> run(32).then(s -> s.writer.close()));
        m.situation("changing", () -> run(32).changing());
        m.situation("changing, close asked", () -> run(32).changing().then(s -> s.writer.close()));
        m.situation("closing", () -> idle().then(s -> s.writer.close()));
        m.situation("closing at once", () -> run(32).then(s -> s.writer.closeNow()));
        m.situation("closing by itself", () -> run(1).then(s -> s.h.failAdd("b3", 1)));
        m.situation("dead", () -> run(32).then(s -> s.writer.abandon("no more")));
        appends(m);
        replies(m);
        pauses(m);
        metadata(m);
        ends(m);
        return m;
    }

    private static void appends(StateMachine<WriterSituation> m) {
        m.event("append", "append", WriterSituation::append);
        m.event("append, a bookie too far behind", "append", s -> {
            s.h.spare("b5").outstanding.put(id("b3"), 1_000L);
            s.append();
        });
    }

    private void append() {
        var body = Unpooled.buffer().writeLong(writer.nextEntry());
        h.bodies.add(body);
        boolean taken = writer.accepts();
        try {
            writer.append(body, 10, "e" + writer.nextEntry());
        } finally {
            if (!taken) {
                // A refused append does not take ownership of the body.
                body.release();
            }
        }
    }

    private static void replies(StateMachine<WriterSituation> m) {
        m.event("add stored: lowest entry", "onAddReplies", s -> s.reply(s.entry, Status.OK, null));
        m.eventNotIn(
                Set.of("idle", "closing"), "add stored: later entry", "onAddReplies", s -> s.reply(2, Status.OK, null));
        m.event("add stored, by a replaced bookie", "onAddReplies", s -> s.late(Status.OK));
        m.event("add refused as fenced", "onAddReplies", s -> s.reply(s.entry, Status.FENCED, null));
        m.event("add refused as fenced, by a replaced bookie", "onAddReplies", s -> s.late(Status.FENCED));
        m.event("add refused as unauthorized", "onAddReplies", s -> s.reply(s.entry, Status.UNAUTHORIZED, null));
        m.event("add refused as busy", "onAddReplies", s -> s.reply(s.entry, Status.BUSY, null));
        m.event("add failed, a spare there", "onAddReplies", s -> {
            s.h.spare("b5");
            s.reply(s.entry, Status.OK, "timed out");
        });
        m.event("add failed, no spare", "onAddReplies", s -> {
            s.h.spares.clear();
            s.reply(s.entry, Status.OK, "timed out");
        });
    }

    private void reply(long toEntry, Status status, @Nullable String unanswered) {
        int slot = slot(bookie);
        h.reply(
                new AppendHarness.Send(id(bookie), slot, writer.ensemble().generation(slot), toEntry),
                status,
                unanswered);
    }

    private void late(Status status) {
        h.reply(new AppendHarness.Send(id("b0"), 2, 0, 0), status, null);
    }

    private static int slot(String bookie) {
        return bookie.charAt(1) - '1';
    }

    private static void pauses(StateMachine<WriterSituation> m) {
        m.event(
                "pause of a busy slot over",
                "onSlotRetry",
                s -> s.writer.onSlotRetry(0, s.writer.ensemble().generation(0)));
        m.event("pause over, of a replaced bookie", "onSlotRetry", s -> s.writer.onSlotRetry(2, 0));
        m.event("pause before a change over, a spare there", "onChangeRetry()", s -> {
            s.h.spare("b5");
            s.writer.onChangeRetry();
        });
        m.event("pause before a change over, no spare", "onChangeRetry()", s -> {
            s.h.spares.clear();
            s.writer.onChangeRetry();
        });
        m.event("failed bookie there again", "onBookiesReturned()", s -> {
            s.h.back.add(id("b3"));
            s.writer.onBookiesReturned();
        });
        m.event("member gone", "onMemberGone", s -> {
            s.h.spare("b5");
            s.writer.onMemberGone(id("b2"));
        });
        m.event("member read-only", "onMemberRefusing", s -> {
            s.h.spare("b5");
            s.writer.onMemberRefusing(id("b2"), "is read-only");
        });
        m.event("fragment sealed", "sealFragment()", s -> s.writer.sealFragment());
        m.event("copies given up", "markInFlightCopiesMissing()", s -> s.writer.markInFlightCopiesMissing());
        m.event("refusals counted", "markRefusedCopiesMissing()", s -> s.writer.markRefusedCopiesMissing());
    }

    private static void metadata(StateMachine<WriterSituation> m) {
        m.event("written", "onCommitted", s -> s.writer.onCommitted(s.h.expectedVersion + 1));
        conflict(m, "conflict: same last fragment", s -> s.writer.metadata());
        conflict(m, "conflict: our own write", s -> s.h.lastWrite());
        conflict(
                m,
                "conflict: foreign fragment",
                s -> s.writer.metadata().withLastFragment(new Fragment(1, ids("b1", "b2", "b9"))));
        conflict(m, "conflict: in recovery", s -> s.writer.metadata().withState(LedgerState.IN_RECOVERY));
        conflict(m, "conflict: closed at our end", s -> s.writer.metadata().withClosed(0, 10));
        conflict(m, "conflict: closed further on", s -> s.writer.metadata().withClosed(1, 20));
        conflict(m, "conflict: closed below our end", s -> s.writer.metadata().withClosed(-1, 0));
        m.event("write overdue", "onChangeOverdue()", s -> s.writer.onChangeOverdue());
        m.event("member retry due", "onMembersRetry()", s -> s.writer.onMembersRetry());
        m.event("record gone", "onDeleted()", s -> s.writer.onDeleted());
        m.event("metadata away", "onMetadataUnavailable", s -> s.writer.onMetadataUnavailable("No answer.", null));
        m.event("metadata refused", "onMetadataRefused", s -> s.writer.onMetadataRefused("No.", null));
    }

    private interface Found {
        LedgerMetadata by(WriterSituation s);
    }

    private static void conflict(StateMachine<WriterSituation> m, String name, Found found) {
        m.event(name, "onConflict", s -> s.writer.onConflict(found.by(s), s.h.expectedVersion + 1));
    }

    private static void ends(StateMachine<WriterSituation> m) {
        m.event("close", "close()", s -> s.writer.close());
        m.event("close at once", "closeNow()", s -> s.writer.closeNow());
        m.event("abandon", "abandon", s -> s.writer.abandon("enough"));
        m.event("invariant broken", "onBroken", s -> s.writer.onBroken(new IllegalStateException("broken")));
    }

    @Override
    public List<String> effects() {
        return h.effects;
    }

    /** Returns the writer's mode, with the flags that also affect its behavior. */
    @Override
    public String state() {
        boolean open = writer.mode() == AppendProtocol.Mode.RUN || writer.mode() == AppendProtocol.Mode.CHANGING;
        boolean degraded =
                writer.mode() == AppendProtocol.Mode.RUN && (writer.failed(0) || writer.failed(1) || writer.failed(2));
        return writer.mode()
                + (writer.isSealing() ? " sealing" : "")
                + (degraded ? " degraded" : "")
                + (open && !writer.accepts() ? " closing" : "");
    }

    @Override
    public void end() {
        writer.abandon("the test is over");
        assertThat(h.allReleased()).as("every body is released").isTrue();
    }
}
