package io.daybook.cli.support;

import io.daybook.base.config.Release;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IVersionProvider;

/** Provides the version and the main class of this program. */
public final class ProgramInfo implements IVersionProvider {

    /** The main class, for commands that start this program as a child process. */
    public static final String MAIN_CLASS = "io.daybook.cli.Main";

    /** Returns the version from the manifest of the jar, or null if the program does not run from a jar. */
    public static @Nullable String version() {
        return ProgramInfo.class.getPackage().getImplementationVersion();
    }

    @Override
    public String[] getVersion() {
        return new String[] {"daybook " + Release.BUILD};
    }
}
