package io.daybook.cli;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.cli.support.ExitCode;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;

/**
 * A training run for class data sharing (CDS): starts a bookie and runs common commands against it. The build records
 * the classes that this run loads, and the launcher stores them in an archive, which speeds up later starts. The run
 * has no proxy, whose libraries would double the size of the archive and the time to create it.
 */
final class ClassArchiveWarmup {

    private ClassArchiveWarmup() {}

    public static void main(String[] args) {
        run("--version");
        run("help stream read");
        run("config show");
        try (EmbeddedBookies cluster = EmbeddedBookies.start(1)) {
            String metadata = " --metadata " + cluster.uri();
            run("bookie list" + metadata);
            run("stream create warmup --replication 1/1/1" + metadata);
            run("stream append warmup" + metadata);
            run("stream read warmup" + metadata);
            run("stream info warmup -o json" + metadata);
            run("stream list" + metadata);
            run("ledger list" + metadata);
        }
        System.exit(ExitCode.OK);
    }

    private static void run(String command) {
        System.setIn(new ByteArrayInputStream("record\n".getBytes(StandardCharsets.UTF_8)));
        int code = Main.execute(command.split(" ", -1));
        if (code != ExitCode.OK) {
            throw new IllegalStateException("'daybook %s' exited with code %d".formatted(command, code));
        }
    }
}
