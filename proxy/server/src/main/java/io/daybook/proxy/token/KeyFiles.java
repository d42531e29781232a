package io.daybook.proxy.token;

import io.daybook.base.config.Secret;
import io.daybook.base.config.TextEncodings;
import io.daybook.base.error.Check;
import io.daybook.base.error.FileReason;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Reads token keys from files, in the formats that docs/reference/security.md lists. A file with a private key or a
 * secret must be accessible only to its owner. Error messages contain the file's name, but never its contents.
 */
public final class KeyFiles {
    private static final int FILE_BYTES_MAX = 1 << 20;

    private KeyFiles() {}

    /**
     * Returns the public keys and secrets in {@code file}.
     *
     * @throws EmptyKeySetException if the file is a JWK set without a signature key
     * @throws IllegalArgumentException if the file cannot be read, has no usable key, or has a private key
     */
    public static List<TokenKey> verificationKeys(Path file) {
        List<TokenKey> keys = read(file);
        Check.argument(
                keys.stream().allMatch(TokenKey::verifies),
                "%s contains a private key, which signs tokens; give proxies the public one",
                file);
        return keys;
    }

    /**
     * Returns the private key or secret in {@code file}.
     *
     * @throws IllegalArgumentException if the file cannot be read, or does not have exactly one such key
     */
    public static TokenKey signingKey(Path file) {
        List<TokenKey> keys = read(file).stream().filter(TokenKey::signs).toList();
        Check.argument(!keys.isEmpty(), "%s contains only public keys, which cannot sign; use the private one", file);
        Check.argument(keys.size() == 1, "%s contains several signing keys; use a file with only one", file);
        return keys.get(0);
    }

    private static List<TokenKey> read(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] content = in.readNBytes(FILE_BYTES_MAX + 1);
            if (content.length > FILE_BYTES_MAX) {
                throw new UnusableKeyException("it is larger than 1 MiB");
            }
            List<TokenKey> keys = KeyEncodings.decode(TextEncodings.toUtf8(content));
            if (keys.stream().anyMatch(TokenKey::signs)) {
                Secret.checkPrivate(file);
            }
            return keys;
        } catch (IOException e) {
            throw new IllegalArgumentException(
                    "cannot read the token key in %s: %s".formatted(file, FileReason.of(e)), e);
        } catch (EmptyKeySetException e) {
            throw new EmptyKeySetException(noKey(file, e));
        } catch (UnusableKeyException e) {
            throw new IllegalArgumentException(noKey(file, e));
        }
    }

    private static String noKey(Path file, Exception reason) {
        return "%s holds no key that can be used for tokens: %s ('daybook access key FILE' generates one)"
                .formatted(file, reason.getMessage());
    }
}
