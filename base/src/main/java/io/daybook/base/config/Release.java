package io.daybook.base.config;

/** The release of Daybook that this code belongs to. */
public final class Release {
    /**
     * The version that processes publish in their registrations. A test compares it with the POM. It is not read from
     * a manifest, because applications repackage the jars.
     */
    public static final String VERSION = "0.1.0-SNAPSHOT";

    private Release() {}
}
