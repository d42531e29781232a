package io.daybook.cli.support;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Ends a command with an exit code and a one-line message for the user. */
public final class CommandFailure extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final int exitCode;
    private final boolean quiet;

    public CommandFailure(int exitCode, String message) {
        this(exitCode, message, null);
    }

    public CommandFailure(int exitCode, String message, @Nullable Throwable cause) {
        this(exitCode, message, cause, false);
    }

    private CommandFailure(int exitCode, String message, @Nullable Throwable cause, boolean quiet) {
        super(message, cause);
        this.exitCode = exitCode;
        this.quiet = quiet;
    }

    /** Returns a failure that sets the exit code but whose message is not printed. */
    public static CommandFailure quiet(int exitCode, String message) {
        return new CommandFailure(exitCode, message, null, true);
    }

    /** Builds a value from command-line arguments, and turns an {@link IllegalArgumentException} into a usage error. */
    public static <T> T checkUsage(Supplier<T> value) {
        try {
            return value.get();
        } catch (IllegalArgumentException invalid) {
            throw new CommandFailure(ExitCode.USAGE, String.valueOf(invalid.getMessage()), invalid);
        }
    }

    public boolean quiet() {
        return quiet;
    }

    public int exitCode() {
        return exitCode;
    }
}
