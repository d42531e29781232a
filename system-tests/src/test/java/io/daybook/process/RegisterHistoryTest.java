package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class RegisterHistoryTest {
    private final RegisterHistory history = new RegisterHistory();

    @Test
    void acceptsEitherValueDuringAWriteButNotTheOldOneAfterTheNew() {
        history.onWritten(history.startWrite("a"), "a", "");
        history.startWrite("b");
        history.onRead(history.start(), "a");
        history.onRead(history.start(), "b");
        history.check();

        history.onRead(history.start(), "a");

        assertThatThrownBy(history::check).hasMessageContaining("still read");
    }

    @Test
    void detectsLostWrite() {
        history.onWritten(history.startWrite("a"), "a", "");
        history.onWritten(history.startWrite("b"), "b", "a");
        history.onRead(history.start(), "a");

        assertThatThrownBy(history::check).hasMessageContaining("still read");
    }
}
