package io.daybook.cli;

import io.daybook.bookie.embedded.EmbeddedBookies;

/**
 * A training run for class data sharing (CDS): starts a bookie and runs one command against it. After a build, the
 * launcher stores the classes that this run loads in an archive, which speeds up later starts.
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
