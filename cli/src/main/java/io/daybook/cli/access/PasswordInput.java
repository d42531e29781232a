package io.daybook.cli.access;

import io.daybook.base.config.Secret;
import io.daybook.base.config.TextEncodings;
import io.daybook.base.error.FileReason;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import java.io.Console;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;

/** Reads a new password. It is never an argument, because other users of a machine can see those. */
final class PasswordInput {
    private static final int PASSWORD_BYTES_MAX = 512;
    private static final int INPUT_BYTES_MAX = 16 << 10;

    private PasswordInput() {}

    /** Asks for the password twice, without showing it. */
    @SuppressWarnings("SystemConsoleNull") // there is no console without a terminal
    static Secret prompt(String user) {
        Console console = System.console();
        if (console == null || !console.isTerminal()) {
            throw invalid("there is no terminal on which to ask for the password; use --password-file");
        }
        char[] password = console.readPassword("Password for %s: ", user);
        if (password == null || !Arrays.equals(password, console.readPassword("Repeat it: "))) {
            throw invalid("the two passwords differ, so nothing was changed; repeat the command");
        }
        return checked(new String(password));
    }

    /** Reads a file, or standard input for {@code -}. Spaces belong to the password, but the end of the line does not. */
    static Secret read(Path file) {
        try {
            return checked(text(file).replaceFirst("[\\r\\n]+\\z", ""));
        } catch (IOException e) {
            throw new CommandFailure(ExitCode.USAGE, "cannot use --password-file " + FileReason.of(e), e);
        }
    }

    private static String text(Path file) throws IOException {
        if (!file.toString().equals("-")) {
            Secret.checkPrivate(file);
            return TextEncodings.read(file);
        }
        try {
            byte[] bytes = TextEncodings.toUtf8(System.in.readNBytes(INPUT_BYTES_MAX));
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException binary) {
            throw invalid("the password is not UTF-8 text; encode it as UTF-8");
        }
    }

    private static Secret checked(String password) {
        if (password.isBlank()) {
            throw invalid("the password is empty; give one");
        }
        if (password.chars().anyMatch(Character::isISOControl)) {
            throw invalid("the password has several lines or a control character; give one line of text");
        }
        if (password.getBytes(StandardCharsets.UTF_8).length > PASSWORD_BYTES_MAX) {
            throw invalid("the password has more than %d bytes; give a shorter one".formatted(PASSWORD_BYTES_MAX));
        }
        return Secret.of(password);
    }

    private static CommandFailure invalid(String problem) {
        return new CommandFailure(ExitCode.USAGE, problem);
    }
}
