package io.daybook.cli.support;

/** Validates the port numbers in options. */
public final class Ports {
    private Ports() {}

    public static int check(String option, int port) {
        if (port < 0 || port > 65_535) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "%s is %d, which is not a valid port; use 1 to 65535, or 0 for any free port"
                            .formatted(option, port));
        }
        return port;
    }
}
