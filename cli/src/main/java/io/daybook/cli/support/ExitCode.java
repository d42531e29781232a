package io.daybook.cli.support;

/** What the program's exit status means; a contract with scripts. */
public final class ExitCode {
    public static final int OK = 0;
    public static final int FAILED = 1;
    public static final int USAGE = 2;
    public static final int NOT_FOUND = 3;
    /** Somebody else owns, fenced or already made it. */
    public static final int CONFLICT = 4;
    /** Nobody answered, or not in time. */
    public static final int UNAVAILABLE = 5;
    /** Not allowed, or too large. */
    public static final int REFUSED = 6;
    /** A check ran and found problems. */
    public static final int PROBLEMS = 7;

    public static final int INTERRUPTED = 130;
    /** Whoever read standard output has gone: what a shell reports of any program that SIGPIPE ended. */
    public static final int OUTPUT_CLOSED = 141;

    private ExitCode() {}
}
