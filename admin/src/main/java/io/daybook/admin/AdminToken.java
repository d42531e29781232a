package io.daybook.admin;

import io.daybook.base.config.Secret;
import io.daybook.base.error.Check;
import io.daybook.base.seam.Entropy;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.util.Base64;

/**
 * The secret that authorizes changes through an {@link AdminServer}. Callers send it in the header
 * {@code Authorization: Bearer TOKEN}. Immutable; {@link #toString} does not reveal it.
 */
public final class AdminToken {
    private static final String FILE_NAME = "admin-token";
    private static final int RANDOM_BYTES = 24;
    private static final int LENGTH_MIN = 16;
    private static final String OWNER_ONLY = "rw-------";

    private final byte[] secret;

    private AdminToken(String secret) {
        this.secret = secret.getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Wraps an existing secret.
     *
     * @param secret the token's text
     * @throws IllegalArgumentException if the secret has fewer than 16 characters
     */
    public static AdminToken of(String secret) {
        Check.argument(
                secret.length() >= LENGTH_MIN,
                "the admin token has %d characters but needs at least %d",
                secret.length(),
                LENGTH_MIN);
        return new AdminToken(secret);
    }

    /**
     * Reads the token from the file {@code admin-token}. If the file does not exist, creates it with a random token and
     * makes it readable only by its owner.
     *
     * @param directory the existing directory of the file
     * @param entropy the source of random bytes for a new token
     * @throws IOException if the file cannot be created or read, is readable by other users, or has no valid token
     */
    public static AdminToken in(Path directory, Entropy entropy) throws IOException {
        Path file = directory.resolve(FILE_NAME);
        if (!Files.exists(file)) {
            byte[] random = new byte[RANDOM_BYTES];
            entropy.nextBytes(random);
            boolean posix = Files.getFileStore(directory).supportsFileAttributeView("posix");
            FileAttribute<?>[] permissions = posix
                    ? new FileAttribute<?>[] {
                        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(OWNER_ONLY))
                    }
                    : new FileAttribute<?>[0];
            Path temporary = Files.createTempFile(directory, FILE_NAME, ".new", permissions);
            Files.writeString(temporary, Base64.getUrlEncoder().encodeToString(random) + "\n");
            Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
        }
        String secret = Secret.in(file).reveal();
        if (secret.length() < LENGTH_MIN) {
            throw new FileSystemException(
                    file.toString(),
                    null,
                    "the file does not contain a valid token; delete it, and the next start creates a new one");
        }
        return new AdminToken(secret);
    }

    /**
     * Returns whether an {@code Authorization} header carries this token. The comparison takes constant time, so it
     * does not reveal how much of a wrong token was correct.
     *
     * @param authorization the value of the header
     */
    public boolean isIn(String authorization) {
        return authorization.regionMatches(true, 0, "Bearer ", 0, 7)
                && MessageDigest.isEqual(
                        secret, authorization.substring(7).strip().getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public String toString() {
        return "***";
    }
}
