package io.daybook.base.config;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** The release of Daybook that this code belongs to. */
public final class Release {
    /**
     * The version of the artifacts. A test compares it with the POM. It is not read from a manifest, because
     * applications repackage the jars.
     */
    public static final String VERSION = "0.1.0-SNAPSHOT";

    /**
     * The abbreviated commit, followed by {@code .modified} if the sources differed from it; empty if it is unknown.
     * Packaged jars contain it. In the source tree the launcher passes it, so that a new commit needs no rebuild.
     */
    public static final String COMMIT = readCommit();

    /**
     * The version with the commit as SemVer build metadata, such as {@code 1.2.0+0123456789ab}. Processes publish it in
     * their registrations.
     */
    public static final String BUILD = COMMIT.isEmpty() ? VERSION : String.join("+", VERSION, COMMIT);

    private Release() {}

    private static String readCommit() {
        try (InputStream packaged = Release.class.getResourceAsStream("commit")) {
            return packaged == null
                    ? System.getProperty("daybook.commit", "")
                    : new String(packaged.readAllBytes(), StandardCharsets.UTF_8).strip();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the commit from Daybook's jar", e);
        }
    }
}
