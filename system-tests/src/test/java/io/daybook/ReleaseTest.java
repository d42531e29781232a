package io.daybook;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

final class ReleaseTest {
    @Test
    void publishesTheVersionOfThePom() throws IOException {
        assertThat(Files.readString(Path.of("..", "pom.xml")))
                .as("Release.VERSION must be the project's version")
                .containsPattern(
                        "<artifactId>daybook-parent</artifactId>\\s*<version>\\Q" + Release.VERSION + "\\E</version>");
    }
}
