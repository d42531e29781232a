package io.daybook.cli.support;

import picocli.CommandLine.Option;

/** The {@code --dry-run} option, for commands that do not require confirmation with {@code --yes}. */
public final class DryRunOptions {

    @Option(names = "--dry-run", description = "print what would be done, and change nothing")
    private boolean dryRun;

    @Option(names = "--yes", hidden = true, description = "accepted for consistency with the commands that require it")
    @SuppressWarnings("unused")
    private boolean yes;

    public boolean dryRun() {
        return dryRun;
    }

    /** Returns whether the command should perform {@code action}. A dry run prints the action and returns false. */
    public boolean proceed(String action) {
        if (dryRun) {
            System.err.println("would " + action);
        }
        return !dryRun;
    }
}
