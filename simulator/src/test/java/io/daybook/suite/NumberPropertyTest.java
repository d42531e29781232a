package io.daybook.suite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class NumberPropertyTest {
    private static final String NAME = "number.property.test";

    @AfterEach
    void clearProperty() {
        System.clearProperty(NAME);
    }

    @Test
    void usesTheDefaultOnlyIfThePropertyIsNotSet() {
        assertThat(NumberProperty.asInt(NAME, 5)).isEqualTo(5);
        System.setProperty(NAME, "7");
        assertThat(NumberProperty.asInt(NAME, 5)).isEqualTo(7);
    }

    @Test
    void onlyASeedMayBeZeroOrNegative() {
        System.setProperty(NAME, "-1");
        assertThat(NumberProperty.asSeed(NAME, 5)).isEqualTo(-1);
        assertThatThrownBy(() -> NumberProperty.asInt(NAME, 5)).hasMessageContaining(NAME + "=-1 is too small");
        System.setProperty(NAME, "0");
        assertThatThrownBy(() -> NumberProperty.asInt(NAME, 5)).hasMessageContaining(NAME + "=0 is too small");
    }

    @Test
    void rejectsMalformedAndOversizedValues() {
        System.setProperty(NAME, "1e6");
        assertThatThrownBy(() -> NumberProperty.asLong(NAME, 5)).hasMessageContaining(NAME + "=1e6 is invalid");
        System.setProperty(NAME, "5000000000");
        assertThatThrownBy(() -> NumberProperty.asInt(NAME, 5)).hasMessageContaining("out of range");
    }
}
