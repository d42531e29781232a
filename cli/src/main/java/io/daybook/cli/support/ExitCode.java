package io.daybook.cli.support;

/** The exit codes of the program. Scripts depend on them, so they must not change. */
public final class ExitCode {
    public static final int OK = 0;
    public static final int FAILED = 1;
    public static final int USAGE = 2;
    public static final int NOT_FOUND = 3;
    /** The object already exists, or another process owns it or has fenced it. */
    public static final int CONFLICT = 4;
    /** The cluster did not respond, or the request timed out. */
    public static final int UNAVAILABLE = 5;
    /** The request is not permitted, or exceeds a limit. */
    public static final int REFUSED = 6;
    /** A check ran and found problems. */
    public static final int PROBLEMS = 7;

    public static final int INTERRUPTED = 130;
    /** The reader of standard output closed the pipe. Shells report the same code for a process killed by SIGPIPE. */
    public static final int OUTPUT_CLOSED = 141;

    private ExitCode() {}
}
