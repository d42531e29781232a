package io.daybook.cli.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PasswordInputTest {

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void keepsSpacesButDropsTheByteOrderMarkAndTheEndOfTheLine(String encoding, @TempDir Path directory)
            throws IOException {
        // A temporary file is private.
        Path file = Files.createTempFile(directory, "password", "");
        Files.writeString(file, "\uFEFF p\u00e4ss \r\n", Charset.forName(encoding));

        assertThat(PasswordInput.read(file).reveal()).isEqualTo(" p\u00e4ss ");
    }
}
