package io.daybook.process;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Programs that some tests need and not every machine has. */
public final class Programs {
    private Programs() {}

    /** Where {@code name} is on the PATH; null if it is not. */
    static @Nullable Path installed(String name) {
        return Stream.of(System.getenv("PATH").split(File.pathSeparator))
                .map(folder -> Path.of(folder, name))
                .filter(Files::isExecutable)
                .findFirst()
                .orElse(null);
    }

    /** As {@link #installed}; otherwise micromamba fetches it, once, in a package of conda-forge. Where that is not possible the test is skipped. */
    public static String fetched(String name, String condaPackage) throws IOException, InterruptedException {
        Path installed = installed(name);
        if (installed != null) {
            return installed.toString();
        }
        Path folder = Path.of(System.getProperty("java.io.tmpdir"), "conda-forge", condaPackage)
                .toAbsolutePath();
        Path program = folder.resolve("bin").resolve(name);
        Path fetcher = installed("micromamba");
        if (!Files.exists(program) && fetcher != null) {
            List<String> command = List.of(
                    fetcher.toString(), "create", "-y", "-p", folder.toString(), "-c", "conda-forge", condaPackage);
            new ProcessBuilder(command)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start()
                    .waitFor();
        }
        require(Files.isExecutable(program), name + " is not installed, and micromamba could not fetch it");
        return program.toString();
    }

    /** Skips the test unless its tool was {@code found}. In CI it fails instead, so that a run cannot silently test less. */
    static void require(boolean found, String problem) {
        assertFalse(!found && System.getenv("CI") != null, problem);
        assumeTrue(found, problem);
    }
}
