package io.daybook.namespace.access;

import io.daybook.base.Internal;
import io.daybook.base.error.Check;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A principal who logs in with a password.
 *
 * @param createdMillis distinguishes the user from a deleted one of the same name, whose connections must end
 * @param keys at most one for each hash function; a user without keys does not exist
 * @hidden
 */
@Internal
public record User(String name, long createdMillis, List<ScramKeys> keys) {
    private static final int NAME_BYTES_MAX = 255;

    public User {
        keys = keys.stream().sorted(Comparator.comparing(ScramKeys::hash)).toList();
    }

    /** Throws {@link IllegalArgumentException} unless a new user can have this name. */
    public static void checkName(String name) {
        Check.argument(
                !name.isBlank()
                        && name.getBytes(StandardCharsets.UTF_8).length <= NAME_BYTES_MAX
                        && name.chars().noneMatch(Character::isISOControl),
                "a user name must have 1 to %s bytes, and no control characters",
                NAME_BYTES_MAX);
        Check.argument(!name.equals(StreamRules.ANYBODY), "'*' stands for all principals; choose another user name");
        Check.argument(
                !Acl.isDistinguishedName(name),
                "'%s' is a distinguished name, which identifies a certificate; choose another user name",
                name);
    }

    /** Returns the keys for a hash function, or null if the user cannot log in with it. */
    public @Nullable ScramKeys keys(ScramKeys.Hash hash) {
        return keys.stream().filter(each -> each.hash() == hash).findFirst().orElse(null);
    }

    /** Returns the identity of a client that knows the password from which {@code proven} were derived. */
    public Identity identity(ScramKeys proven) {
        return new Identity(name, "", proven.changedMillis(), Long.MAX_VALUE, false, "", createdMillis);
    }

    /** Returns this user with new keys, which replace those for the same hash function. */
    public User with(ScramKeys added) {
        return new User(
                name,
                createdMillis,
                Stream.concat(without(added.hash()).keys.stream(), Stream.of(added))
                        .toList());
    }

    /** Returns when the newest keys were set, or 0 if there are none. */
    long changedMillis() {
        return keys.stream().mapToLong(ScramKeys::changedMillis).max().orElse(0);
    }

    /** Dates new keys after the keys of {@code before} and after a revocation, whose times come from other clocks. */
    User succeeding(User before, long revokedMillis) {
        long earliest = Math.max(before.changedMillis(), revokedMillis) + 1;
        return new User(
                name,
                createdMillis,
                keys.stream()
                        .map(each -> before.keys.contains(each) ? each : each.notBefore(earliest))
                        .toList());
    }

    /** Returns this user without the keys for a hash function. */
    public User without(ScramKeys.Hash hash) {
        return new User(
                name,
                createdMillis,
                keys.stream().filter(each -> each.hash() != hash).toList());
    }
}
