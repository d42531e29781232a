package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;

/** The tarball of the source tree, or the one that the property {@code daybook.archive} names. */
final class Tarball {
    // Tests run in their module's directory.
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

    private Tarball() {}

    /** Builds the tarball in {@code directory}, unless that has been done. */
    static Path get(Path directory) throws Exception {
        String given = System.getProperty("daybook.archive");
        if (given != null) {
            return Path.of(given);
        }
        Path tarball = directory.resolve("daybook.tar.gz");
        if (!Files.exists(tarball)) {
            // Build from a copy of the tree, because other tests are using the classes in the original.
            LauncherTest.ScriptResult built = LauncherTest.run(
                    directory,
                    "mkdir tree && tar -C '%s' --exclude=target --exclude=.git -c . | tar -x -C tree && cp \"$(tree/daybook package)\"/daybook-*.tar.gz daybook.tar.gz"
                            .formatted(ROOT.toRealPath()));
            assertThat(built.code()).as(built.errors()).isZero();
        }
        return tarball;
    }
}
