package io.daybook.base.metrics;

import io.daybook.base.error.Check;
import io.daybook.base.error.DaybookException;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/** Counts failures by kind: one counter for each member of a sealed family of exceptions, and {@code other}. Written by one loop. */
public final class FailureCounter {
    /** Its name in words. */
    private static final ClassValue<String> KIND = new ClassValue<>() {
        @Override
        protected String computeValue(Class<?> type) {
            return type.getSimpleName().replaceAll("(?<=[a-z])(?=[A-Z])", "-").toLowerCase(Locale.ROOT);
        }
    };

    private final Map<Class<?>, Counter> kinds = new LinkedHashMap<>();
    private final Counter other;

    /** Counters {@code name} in {@code metrics}, with the tag {@code kind}: {@code not-found} for an exception NotFound. */
    public FailureCounter(Metrics metrics, String name, Class<? extends DaybookException> family) {
        Check.argument(family.isSealed(), "%s is no sealed family, so its kinds are not known", family);
        for (Class<?> kind : family.getPermittedSubclasses()) {
            kinds.put(kind, metrics.counter(name, "kind", KIND.get(kind)));
        }
        this.other = metrics.counter(name, "kind", "other");
    }

    /** It failed once more, with {@code failure}. */
    public void count(Throwable failure) {
        kinds.getOrDefault(failure.getClass(), other).increment();
    }
}
