package io.daybook.ledger.recover;

import io.daybook.base.error.BrokenInvariantException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Describes a protocol state machine for the table tests: the situations that it can be brought into and the events
 * that it can receive, under their names in the test resource state-machines.md.
 *
 * @param <M> the driver of the machine in one situation
 */
public final class StateMachine<M extends StateMachine.Driven> {
    final Class<?> type;
    final Map<String, Supplier<M>> situations = new LinkedHashMap<>();
    final Map<String, Event<M>> events = new LinkedHashMap<>();

    public StateMachine(Class<?> type) {
        this.type = type;
    }

    public void situation(String name, Supplier<M> into) {
        situations.put(name, into);
    }

    /** Registers an event. {@code method} must have the form that {@link #eventMethods} returns. */
    public void event(String name, String method, Consumer<M> fire) {
        eventNotIn(Set.of(), name, method, fire);
    }

    /**
     * Registers an event that cannot occur in the {@code excluded} situations. Another event with the same method must
     * cover those.
     */
    public void eventNotIn(Set<String> excluded, String name, String method, Consumer<M> fire) {
        events.put(name, new Event<>(method, excluded, fire));
    }

    /**
     * Returns the names of the machine's event methods, which are its void methods. A method without parameters ends in
     * parentheses.
     */
    TreeSet<String> eventMethods() {
        TreeSet<String> names = new TreeSet<>();
        Arrays.stream(type.getDeclaredMethods())
                .filter(method -> method.getReturnType() == void.class && !method.isSynthetic())
                .filter(method ->
                        !Modifier.isPrivate(method.getModifiers()) && !Modifier.isStatic(method.getModifiers()))
                .map(StateMachine::shown)
                .forEach(names::add);
        return names;
    }

    private static String shown(Method method) {
        return method.getName() + (method.getParameterCount() == 0 ? "()" : "");
    }

    /**
     * Fires {@code event} in {@code situation} and returns the actual outcome. Consecutive equal effects are listed
     * once.
     */
    Outcome fire(String situation, String event) {
        M machine = situations.get(situation).get();
        try {
            machine.effects().clear();
            List<String> effects = new ArrayList<>();
            boolean refused = false;
            try {
                events.get(event).fire.accept(machine);
            } catch (BrokenInvariantException | IllegalStateException refusal) {
                refused = true;
            }
            for (String effect : machine.effects()) {
                if (effects.isEmpty() || !effects.getLast().equals(effect)) {
                    effects.add(effect);
                }
            }
            if (refused) {
                effects.add("throws");
            }
            return new Outcome(effects, machine.state());
        } finally {
            machine.end();
        }
    }

    /** Returns the machine's state in {@code situation}. */
    String stateIn(String situation) {
        M machine = situations.get(situation).get();
        String state = machine.state();
        machine.end();
        return state;
    }

    /** Returns whether {@code event} can occur in {@code situation}. */
    boolean possible(String situation, String event) {
        return !events.get(event).excluded.contains(situation);
    }

    /** A state machine that has been brought into a situation. */
    public interface Driven {
        /** Returns the mutable list of requested effects, in order. */
        List<String> effects();

        /** Returns the current state. */
        String state();

        /** Ends the machine and checks that no buffer leaks. */
        void end();
    }

    record Event<M>(String method, Set<String> excluded, Consumer<M> fire) {}

    record Outcome(List<String> effects, String next) {}
}
