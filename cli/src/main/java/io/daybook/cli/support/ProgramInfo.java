package io.daybook.cli.support;

import io.daybook.base.config.Release;
import picocli.CommandLine.IVersionProvider;

/** Provides the version and the main class of this program. */
public final class ProgramInfo implements IVersionProvider {

    /** The main class, for commands that start this program as a child process. */
    public static final String MAIN_CLASS = "io.daybook.cli.Main";

    @Override
    public String[] getVersion() {
        return new String[] {"daybook " + Release.BUILD};
    }
}
