package io.daybook.base.config;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.util.Collections;
import java.util.Set;

/**
 * A sensitive string, such as a token, that must not appear in logs, messages or web pages. {@link #toString} hides it.
 */
public final class Secret {
    private static final Set<PosixFilePermission> OTHERS = PosixFilePermissions.fromString("------rwx");

    private final String text;

    private Secret(String text) {
        this.text = text;
    }

    public static Secret of(String text) {
        return new Secret(text);
    }

    /** Reads a secret from a file, and strips surrounding white space. The file must pass {@link #checkPrivate}. */
    public static Secret in(Path file) throws IOException {
        checkPrivate(file);
        return new Secret(TextEncodings.read(file).strip());
    }

    /**
     * Checks that only the owner and the group of {@code file} have access to it, if the file system has POSIX
     * permissions. Group access is accepted because Kubernetes ({@code fsGroup}) and systemd credentials always add it.
     *
     * @throws IOException if other users have any permission; the message does not contain the secret
     */
    public static void checkPrivate(Path file) throws IOException {
        if (file.getFileSystem().supportedFileAttributeViews().contains("posix")
                && !Collections.disjoint(Files.getPosixFilePermissions(file), OTHERS)) {
            throw new FileSystemException(
                    file.toString(), null, "it holds a secret, but all users have access to it; run chmod 600 " + file);
        }
    }

    /** Returns the secret text, for code that has to send or verify it. */
    public String reveal() {
        return text;
    }

    /** Compares in constant time, to prevent timing attacks. */
    @Override
    public boolean equals(Object other) {
        return other instanceof Secret secret
                && MessageDigest.isEqual(
                        text.getBytes(StandardCharsets.UTF_8), secret.text.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public int hashCode() {
        return text.hashCode();
    }

    @Override
    public String toString() {
        return "***";
    }
}
