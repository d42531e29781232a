package io.daybook.ledger.recover;

import io.daybook.base.error.BrokenInvariantException;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Password;
import io.daybook.ledger.placement.Choice;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The model that {@link StateSearch} checks: the production state machines of one ledger's writer and recoverers, with
 * model bookies and model metadata. {@link #enabled()} lists every event that can happen next within the limits of the
 * {@link ModelShape}, and the caller chooses one.
 *
 * <p>Sending a bookie request, executing it and delivering its response are separate events. A request may be executed
 * after its caller has seen it time out. Bookies execute requests atomically and lose no data. The metadata store is
 * linearizable and loses no responses.
 */
final class ModelWorld {
    static final LedgerId LEDGER = new LedgerId(7);

    private final ModelShape shape;
    private final ModelBudget budget;
    private final TreeMap<BookieId, ModelBookie> bookies = new TreeMap<>();
    private final List<BookieId> names;
    private final ModelCalls calls = new ModelCalls();
    private final ModelMetadata record;
    private final ModelWriter writer;
    private final List<ModelRecoverer> recoverers = new ArrayList<>();
    private final boolean skipsNoOps;

    ModelWorld(ModelShape shape, Set<ModelReduction> reductions) {
        this.shape = shape;
        this.skipsNoOps = reductions.contains(ModelReduction.SKIP_NO_OPS);
        this.budget = new ModelBudget(shape);
        for (int i = 1; i <= shape.bookies(); i++) {
            bookies.put(new BookieId("b" + i), new ModelBookie());
        }
        this.names = List.copyOf(bookies.keySet());
        List<BookieId> first = names.subList(0, shape.replication().ensemble());
        this.record = new ModelMetadata(
                LedgerMetadata.open(shape.replication(), DigestType.CRC32C, Password.EMPTY, first, 0, 1, Map.of()));
        this.writer = new ModelWriter(this);
        for (int i = 1; i <= shape.recoverers(); i++) {
            recoverers.add(new ModelRecoverer(this, "r" + i));
        }
        if (shape.ghost()) {
            writer.becomeGhost();
        }
    }

    // ---- events

    /**
     * Returns the events that can happen next, or none if the run has ended. Each is a number that {@link #take}
     * accepts in this world and in every world with the same history.
     */
    ModelEvents enabled() {
        ModelEvents events = new ModelEvents();
        if (record.closed()
                && writer.ended()
                && recoverers.stream().allMatch(ModelRecoverer::ended)
                && !shape.ghost()) {
            // Requests that are still in flight can only add copies.
            return events;
        }
        writer.offer(events);
        for (int i = 0; i < recoverers.size(); i++) {
            recoverers.get(i).offer(i, events);
        }
        for (ModelCall call : calls.inFlight()) {
            call.offer(events);
        }
        for (ModelStep step : record.steps()) {
            if (!step.over()) {
                events.add(ModelEvents.STEP, step.number, 0);
            }
        }
        if (budget.crashes > 0) {
            for (int i = 0; i < names.size(); i++) {
                if (!bookie(i).down) {
                    events.add(ModelEvents.CRASH, i, 0);
                }
            }
        }
        return events;
    }

    /** Executes one of the {@link #enabled()} events. Returns a description of the violated invariant, or null. */
    @Nullable
    String take(int event) {
        int number = ModelEvents.number(event);
        int what = ModelEvents.what(event);
        try {
            switch (ModelEvents.kind(event)) {
                case ModelEvents.WRITER -> writer.act(what);
                case ModelEvents.RECOVERER -> recoverers.get(number).act(what);
                case ModelEvents.CALL -> calls.call(number).act(what);
                case ModelEvents.STEP -> record.step(number).run();
                case ModelEvents.CRASH -> {
                    budget.crashes--;
                    bookie(number).down = true;
                }
                default -> throw new IllegalArgumentException("no event " + event);
            }
            calls.inFlight().removeIf(ModelCall::finished);
            record.steps().removeIf(ModelStep::over);
            return ModelInvariants.violated(this);
        } catch (BrokenInvariantException | ModelViolation broken) {
            return broken.getMessage();
        }
    }

    /** Returns a readable description of an event. */
    String describe(int event) {
        int number = ModelEvents.number(event);
        int what = ModelEvents.what(event);
        return switch (ModelEvents.kind(event)) {
            case ModelEvents.WRITER -> ModelWriter.told(what);
            case ModelEvents.RECOVERER -> recoverers.get(number).told(what);
            case ModelEvents.CALL -> calls.call(number).delivered(what);
            case ModelEvents.STEP -> record.step(number).toString();
            default -> "bookie " + names.get(number) + " crashes";
        };
    }

    /** Checks liveness after the last event: once all bookies are up, one more recovery must close the ledger (I16). */
    @Nullable
    String heal() {
        budget.clear();
        bookies.values().forEach(bookie -> bookie.down = false);
        writer.die();
        recoverers.forEach(ModelRecoverer::die);
        ModelRecoverer last = new ModelRecoverer(this, "judge");
        recoverers.add(last);
        for (int i = 0; i < 10_000; i++) {
            ModelEvents events = enabled();
            if (events.size() == 0) {
                break;
            }
            String violated = take(events.get(0));
            if (violated != null) {
                return violated;
            }
        }
        return record.closed() ? null : "not sealed although all is up (I16): " + last.failure();
    }

    /**
     * Describes the outcome: the metadata, the acknowledged entries, and the contents of the bookies in sorted order.
     */
    String outcome() {
        List<String> copies = bookies.values().stream()
                .map(bookie -> (bookie.fenced ? "fenced" : "open") + bookie.entries.keySet())
                .sorted()
                .toList();
        return "%s %s, acknowledged %s, %s"
                .formatted(record.now().state(), record.now().lastEntry(), writer.acknowledged(), copies);
    }

    // ---- accessors

    ModelShape shape() {
        return shape;
    }

    /** See {@link ModelReduction#SKIP_NO_OPS}. */
    boolean skipsNoOps() {
        return skipsNoOps;
    }

    ModelBudget budget() {
        return budget;
    }

    ModelCalls calls() {
        return calls;
    }

    ModelMetadata record() {
        return record;
    }

    ModelWriter writer() {
        return writer;
    }

    List<ModelRecoverer> recoverers() {
        return recoverers;
    }

    Map<BookieId, ModelBookie> bookies() {
        return bookies;
    }

    ModelBookie bookie(int index) {
        return bookie(names.get(index));
    }

    ModelBookie bookie(BookieId id) {
        ModelBookie bookie = bookies.get(id);
        if (bookie == null) {
            throw new IllegalArgumentException("no bookie " + id);
        }
        return bookie;
    }

    int indexOf(BookieId id) {
        return names.indexOf(id);
    }

    /** Chooses a running bookie outside {@code members} for each of {@code slots}, as far as there are any. */
    Choice spares(List<BookieId> members, List<Integer> slots) {
        List<BookieId> chosen = new ArrayList<>();
        bookies.forEach((id, bookie) -> {
            if (!members.contains(id) && !bookie.down && chosen.size() < slots.size()) {
                chosen.add(id);
            }
        });
        return new Choice(chosen, slots.size(), Map.of());
    }

    static byte[] bytes(ByteBuf body) {
        byte[] bytes = new byte[body.readableBytes()];
        body.getBytes(body.readerIndex(), bytes);
        return bytes;
    }
}
