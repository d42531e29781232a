package io.daybook.ledger.recover;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.session.DecisionTrace;
import io.daybook.ledger.session.SlotBits;
import io.daybook.ledger.write.AppendEffects;
import io.netty.buffer.ByteBuf;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A 64-bit hash of an object graph, computed by reflection, that is equal for equal states. Traces, effects and other
 * functions are not state and are ignored. A class that cannot be inspected is an error.
 *
 * <p>{@link #ofSlots} hashes a state machine's per-slot data separately. The result is then one hash per slot, and one
 * hash of the rest that does not change when slots are permuted. Per-slot data are the fields marked {@link SlotBits},
 * and arrays whose length is the number of slots.
 */
final class Fingerprint {
    private static final ClassValue<Part[]> PARTS = new ClassValue<>() {
        @Override
        protected Part[] computeValue(Class<?> type) {
            return parts(type);
        }
    };

    private static final ClassValue<Boolean> STATELESS = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            // A hidden class is a lambda.
            return DecisionTrace.class.isAssignableFrom(type)
                    || AppendEffects.class.isAssignableFrom(type)
                    || LedgerRecovery.Effects.class.isAssignableFrom(type)
                    || type.isHidden();
        }
    };

    /** Whether a class has value semantics, so that it does not matter if two references share an instance. */
    private static final ClassValue<Boolean> VALUE = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            return type.isRecord()
                    || type.isArray()
                    || Collection.class.isAssignableFrom(type)
                    || Map.class.isAssignableFrom(type)
                    || ByteBuf.class.isAssignableFrom(type);
        }
    };

    // A terminator that cannot be an index.
    private static final long END = -1;
    private static final long SEED = 0x9E3779B97F4A7C15L;

    private final IdentityHashMap<Object, Integer> met = new IdentityHashMap<>();
    private final Set<Class<?>> without = new HashSet<>();
    private final Set<Class<?>> withoutSlotBits = new HashSet<>();
    // One hash per slot, if slots are hashed separately.
    private final long[] slots;
    private long value = SEED;

    Fingerprint() {
        this(0);
    }

    private Fingerprint(int slots) {
        this.slots = new long[slots];
        Arrays.fill(this.slots, SEED);
    }

    /** Creates a fingerprint that hashes this many slots separately. */
    static Fingerprint ofSlots(int slots) {
        return new Fingerprint(slots);
    }

    /** Ignores objects of {@code types} from now on. */
    Fingerprint without(Class<?>... types) {
        without.addAll(List.of(types));
        return this;
    }

    /** Ignores the {@link SlotBits} fields of {@code type} from now on. */
    Fingerprint withoutSlotBitsOf(Class<?> type) {
        withoutSlotBits.add(type);
        return this;
    }

    /** Adds {@code object} and everything that it refers to. */
    Fingerprint add(@Nullable Object object) {
        if (object == null) {
            fold(0);
        } else if (object instanceof Number number) {
            fold(number.longValue());
        } else if (object instanceof Boolean flag) {
            fold(flag ? 2 : 3);
        } else if (object instanceof String text) {
            fold(text.hashCode());
            fold(text.length());
        } else if (object instanceof Enum<?> constant) {
            fold(constant.ordinal());
        } else if (object instanceof Duration duration) {
            fold(duration.toNanos());
        } else if (object instanceof Throwable) {
            // Only the type matters; the message is for people.
            fold(object.getClass().getName().hashCode());
        } else if (!STATELESS.get(object.getClass()) && !without.contains(object.getClass())) {
            Integer known = VALUE.get(object.getClass()) ? null : met.putIfAbsent(object, met.size());
            if (known == null) {
                visit(object);
            } else {
                fold(known);
            }
        }
        return this;
    }

    /** Returns the hash of everything except the data that is hashed per slot. */
    long value() {
        return value;
    }

    /** Returns the hash of the data of {@code slot}. */
    long ofSlot(int slot) {
        return slots[slot];
    }

    /** Combines the hash {@code one} with {@code part}, in an order-dependent way. */
    static long mix(long one, long part) {
        long mixed = (one ^ part) * 0xBF58476D1CE4E5B9L;
        return mixed ^ mixed >>> 29;
    }

    private void visit(Object object) {
        if (object instanceof ByteBuf body) {
            fold(body.readableBytes());
            for (int i = body.readerIndex(); i < body.writerIndex(); i++) {
                fold(body.getByte(i));
            }
        } else if (object instanceof long[] numbers) {
            for (int i = 0; i < numbers.length; i++) {
                if (numbers[i] != 0) {
                    // Most positions of a window are empty.
                    fold(i);
                    fold(numbers[i]);
                }
            }
            fold(END);
        } else if (object instanceof Object[] all) {
            for (int i = 0; i < all.length; i++) {
                if (all[i] != null) {
                    fold(i);
                    add(all[i]);
                }
            }
            fold(END);
        } else if (object.getClass().isArray()) {
            for (int i = 0; i < Array.getLength(object); i++) {
                add(Array.get(object, i));
            }
        } else if (object instanceof Map<?, ?> map) {
            fold(map.size());
            map.forEach((key, entry) -> add(key).add(entry));
        } else if (object instanceof Collection<?> all) {
            fold(all.size());
            all.forEach(this::add);
        } else {
            boolean slotBits = !withoutSlotBits.contains(object.getClass());
            for (Part part : PARTS.get(object.getClass())) {
                if (slotBits || !part.slotBits) {
                    visit(part, object);
                }
            }
        }
    }

    private void visit(Part part, Object object) {
        Object found;
        try {
            found = part.field.get(object);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
        if (slots.length == 0 || found == null) {
            add(found);
        } else if (part.slotBits) {
            if (found instanceof long[] entries) {
                foldEntries(entries);
            } else {
                foldBits((long) found);
            }
        } else if (found.getClass().isArray()
                && Array.getLength(found) == slots.length
                && !(found instanceof BookieId[])) {
            // The members of an ensemble are never permuted.
            foldEach(found);
        } else {
            add(found);
        }
    }

    private void foldBits(long bits) {
        for (int slot = 0; slot < slots.length; slot++) {
            slots[slot] = mix(slots[slot], bits >>> slot & 1);
        }
    }

    private void foldEach(Object array) {
        for (int slot = 0; slot < slots.length; slot++) {
            slots[slot] = mix(slots[slot], new Fingerprint().add(Array.get(array, slot)).value);
        }
    }

    private void foldEntries(long[] bits) {
        for (int entry = 0; entry < bits.length; entry++) {
            if (bits[entry] != 0) {
                fold(entry);
                foldBits(bits[entry]);
            }
        }
        fold(END);
    }

    private void fold(long part) {
        value = mix(value, part);
    }

    private static Part[] parts(Class<?> type) {
        List<Part> all = new ArrayList<>();
        for (Class<?> part = type; part != Object.class; part = part.getSuperclass()) {
            for (Field field : part.getDeclaredFields()) {
                if (Modifier.isStatic(field.getModifiers())) {
                    continue;
                }
                try {
                    field.setAccessible(true);
                } catch (InaccessibleObjectException e) {
                    throw new IllegalStateException("no way to look into a " + type, e);
                }
                all.add(new Part(field, field.isAnnotationPresent(SlotBits.class)));
            }
        }
        return all.toArray(Part[]::new);
    }

    private record Part(Field field, boolean slotBits) {}
}
