package io.daybook.base.metrics;

import io.daybook.base.error.Check;
import io.daybook.base.error.DaybookException;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/**
 * Counts failures by type. There is one counter for each subclass of a sealed exception class, and one for all other
 * failures. Updated by one loop.
 */
public final class FailureCounter {
    /** The tag value for each exception class: its simple name in kebab case. */
    private static final ClassValue<String> KIND = new ClassValue<>() {
        @Override
        protected String computeValue(Class<?> type) {
            return type.getSimpleName().replaceAll("(?<=[a-z])(?=[A-Z])", "-").toLowerCase(Locale.ROOT);
        }
    };

    private final Map<Class<?>, Counter> kinds = new LinkedHashMap<>();
    private final Counter other;

    /**
     * Registers counters called {@code name}, with the tag {@code kind}. For example, the exception class
     * {@code NotFound} is counted as {@code not-found}.
     */
    public FailureCounter(Metrics metrics, String name, Class<? extends DaybookException> family) {
        Check.argument(family.isSealed(), "%s is not a sealed class, so its subclasses are not known", family);
        for (Class<?> kind : family.getPermittedSubclasses()) {
            kinds.put(kind, metrics.counter(name, "kind", KIND.get(kind)));
        }
        this.other = metrics.counter(name, "kind", "other");
    }

    /** Increments the counter for the type of {@code failure}. */
    public void count(Throwable failure) {
        kinds.getOrDefault(failure.getClass(), other).increment();
    }
}
