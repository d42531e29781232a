package io.daybook.fuzz;

import io.daybook.suite.NumberProperty;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

/**
 * Gives every jqwik property a fixed seed, so that all machines try the same values. jqwik finds this hook as a service
 * in each module that uses the test jar. {@code -Ddaybook.seed} selects another seed.
 */
public final class FixedPropertySeed implements AroundPropertyHook {
    static final long SEED = NumberProperty.asSeed("daybook.seed", 1);

    @Override
    public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property) {
        if (context.attributes().seed().isEmpty()) {
            context.attributes().setSeed(Long.toString(SEED));
        }
        return property.execute();
    }

    @Override
    public PropagationMode propagateTo() {
        return PropagationMode.ALL_DESCENDANTS;
    }
}
