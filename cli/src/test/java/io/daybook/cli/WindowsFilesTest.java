package io.daybook.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.Secret;
import io.daybook.base.config.TextEncodings;
import io.daybook.base.time.SystemClock;
import io.daybook.base.tls.TlsConfig;
import io.daybook.base.tls.TlsCredentials;
import io.daybook.bookie.access.AccessRules;
import io.daybook.bookie.access.Role;
import io.daybook.proxy.token.KeyFiles;
import io.daybook.proxy.wire.TokenFile;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Files with rules, credentials, tokens and keys, as Windows saves them: with a byte-order mark and CRLF. */
@SuppressWarnings("NullAway.Init") // JUnit sets them
class WindowsFilesTest {
    @TempDir
    private static Path directory;

    @BeforeAll
    static void generateKeys() {
        assertThat(CommandOutcome.daybook("tls", "init", directory + "/tls", "client/a")
                        .code())
                .isZero();
        assertThat(CommandOutcome.daybook("access", "key", directory + "/tokens.key")
                        .code())
                .isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE"})
    void readsEachKindOfFile(Charset charset) throws IOException {
        Path certificate = saved(Files.readString(directory.resolve("tls/client-a.pem")), charset);
        Path publicKey = saved(Files.readString(directory.resolve("tokens.key.pub")), charset);
        String rules = TextEncodings.read(saved("client/a\u00a0 read\n", charset));

        assertThat(Secret.in(saved("user:password\n", charset))).isEqualTo(Secret.of("user:password"));
        assertThat(new TokenFile(saved("a.b.c\n", charset), SystemClock.INSTANCE).get())
                .isEqualTo(Secret.of("a.b.c"));
        assertThat(AccessRules.parse(rules, "rules").roles("client/a")).containsExactly(Role.READ);
        assertThat(KeyFiles.verificationKeys(publicKey)).hasSize(1);
        assertThat(TlsCredentials.load(TlsConfig.of(certificate, certificate)).key())
                .isNotNull();
    }

    @Test
    void namesAFileInAnotherEncoding() throws IOException {
        Path file = saved("user:caf\u00e9\n", StandardCharsets.ISO_8859_1);

        assertThatThrownBy(() -> Secret.in(file)).hasMessage(file + ": it is not UTF-8 text; save it as UTF-8");
    }

    private static Path saved(String text, Charset charset) throws IOException {
        // A temporary file is accessible only to its owner, as secrets must be.
        return Files.write(
                Files.createTempFile(directory, "saved", ""),
                ("\ufeff" + text.replace("\n", "\r\n")).getBytes(charset));
    }
}
