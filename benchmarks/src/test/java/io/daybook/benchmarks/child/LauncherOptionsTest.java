package io.daybook.benchmarks.child;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LauncherOptionsTest {
    @TempDir
    private Path root;

    private LauncherOptions install(String commonOptions) throws IOException {
        Files.writeString(Files.createDirectory(root.resolve("conf")).resolve("jvm.options"), commonOptions);
        return LauncherOptions.find(null, root + "/lib/a.jar:/other/b.jar");
    }

    @Test
    void usesTheFilesOfAnInstallation() throws IOException {
        LauncherOptions options = install("# -Xmx1g\n-Dx=y\n");

        assertThat(options.common()).containsExactly("@" + root + "/conf/jvm.options");
        assertThat(options.bookie(Map.of())).containsExactly("@" + root + "/conf/bookie.options");
        assertThat(options.bookie(Map.of("JAVA_TOOL_OPTIONS", "-XX:+UseG1GC"))).isEmpty();
    }

    @Test
    void skipsBookieOptionsIfTheUserChoseAHeapSize() throws IOException {
        assertThat(install("-Xmx1g\n").bookie(Map.of())).isEmpty();
    }

    @Test
    void prefersTheSourceTree() {
        assertThat(LauncherOptions.find("/tree", "/lib/a.jar").common())
                .containsExactly("@/tree/deploy/conf/jvm.options");
    }

    @Test
    void hasNoOptionsWithoutTheLauncher() throws IOException {
        LauncherOptions options = LauncherOptions.find(null, root + "/target/classes");

        assertThat(options.common()).isEmpty();
        assertThat(options.bookie(Map.of())).isEmpty();
    }
}
