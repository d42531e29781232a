package io.daybook.cli;

import io.daybook.bookie.embedded.EmbeddedBookies;

/**
 * Starts a bookie and asks for it once. After a build the launcher has Java keep the classes of this run, and each later start takes them from there.
 */
final class ClassArchiveWarmup {

    private ClassArchiveWarmup() {}

    public static void main(String[] args) {
        int code;
        try (EmbeddedBookies cluster = EmbeddedBookies.start(1)) {
            code = Main.execute("bookie", "list", "--metadata", cluster.uri().toString());
        }
        System.exit(code);
    }
}
