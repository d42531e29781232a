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

/** Text that no log, message or page may show, such as a token. */
public final class Secret {
    private static final Set<PosixFilePermission> OF_OTHERS = PosixFilePermissions.fromString("---rwxrwx");

    private final String text;

    private Secret(String text) {
        this.text = text;
    }

    public static Secret of(String text) {
        return new Secret(text);
    }

    /** What stands in {@code file}, without blanks around it. Fails as {@link #checkPrivate} does. */
    public static Secret in(Path file) throws IOException {
        checkPrivate(file);
        return new Secret(Files.readString(file).strip());
    }

    /** Fails with a reason that names no secret if others than the owner of {@code file} may use it, where file systems tell them apart. */
    public static void checkPrivate(Path file) throws IOException {
        if (file.getFileSystem().supportedFileAttributeViews().contains("posix")
                && !Collections.disjoint(Files.getPosixFilePermissions(file), OF_OTHERS)) {
            throw new FileSystemException(
                    file.toString(),
                    null,
                    "it holds a secret, and others than its owner may use it; say chmod 600 " + file);
        }
    }

    /** The text, for whoever has to send or check it. */
    public String reveal() {
        return text;
    }

    /** Takes as long whatever stands in either. */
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
