package io.daybook.manual;

import static org.assertj.core.api.Assertions.catchThrowable;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/** Collects the failures of checks with their locations, so that one run reports all of them. */
final class ManualProblems {
    private final List<String> messages = new ArrayList<>();

    void check(String location, ThrowingCallable check) {
        Throwable failure = catchThrowable(check);
        if (failure != null) {
            messages.add(location + ": " + Objects.requireNonNullElse(failure.getMessage(), failure.toString()));
        }
    }

    List<String> messages() {
        return messages;
    }

    static void require(boolean condition, String problem) {
        if (!condition) {
            throw new AssertionError(problem);
        }
    }
}
