package io.daybook.cli.support;

import picocli.CommandLine.Option;

/** For commands that say themselves what they take away. */
public final class DryRunOptions {

    @Option(names = "--dry-run", description = "only say what would be done")
    private boolean dryRun;

    @Option(names = "--yes", hidden = true, description = "taken, since other commands want it")
    @SuppressWarnings("unused")
    private boolean yes;

    public boolean dryRun() {
        return dryRun;
    }

    /** True if the command shall do {@code what}; a dry run says it and answers false. */
    public boolean proceed(String what) {
        if (dryRun) {
            System.err.println("would " + what);
        }
        return !dryRun;
    }
}
