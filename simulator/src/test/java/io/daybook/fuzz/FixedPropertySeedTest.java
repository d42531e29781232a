package io.daybook.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.lifecycle.PerProperty;
import net.jqwik.api.lifecycle.PropertyExecutionResult;

final class FixedPropertySeedTest {
    @Property(tries = 1)
    @PerProperty(UsedTheFixedSeed.class)
    void usesFixedSeedForPropertyWithoutSeed(@ForAll long anyValue) {
        // The seed is known only after the run, so UsedTheFixedSeed makes the assertion.
    }

    static final class UsedTheFixedSeed implements PerProperty.Lifecycle {
        @Override
        public void after(PropertyExecutionResult result) {
            assertThat(result.seed()).contains(Long.toString(FixedPropertySeed.SEED));
        }
    }
}
