package io.daybook.cli.support;

import picocli.CommandLine.Option;

/** The options of destructive commands, which require either {@code --yes} or {@code --dry-run}. */
public final class ConfirmOptions {

    @Option(names = "--yes", description = "confirm the operation, which cannot be undone")
    private boolean yes;

    @Option(names = "--dry-run", description = "print what would be done, and change nothing")
    private boolean dryRun;

    /** Returns whether the command may change anything, without requiring an option. */
    public boolean isConfirmed() {
        return yes && !dryRun;
    }

    /**
     * Returns whether the command should perform {@code action}. A dry run prints the action and returns false.
     *
     * @throws CommandFailure if neither option was given
     */
    public boolean proceed(String action) {
        if (dryRun) {
            System.err.println("would " + action);
            return false;
        }
        if (!yes) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "this would " + action + " permanently; add --yes to confirm, or --dry-run to preview");
        }
        return true;
    }

    public boolean isDryRun() {
        return dryRun;
    }
}
