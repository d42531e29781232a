package io.daybook.base.objects;

import io.daybook.base.error.Check;

/** Validates the arguments of requests, so that all stores accept the same ones and no key leads out of its store. */
public final class ObjectArguments {
    private ObjectArguments() {}

    /** Rejects a key with a name that is empty, {@code .} or {@code ..}. */
    public static void checkKey(String key) {
        for (String name : key.split("/", -1)) {
            Check.argument(
                    !name.isEmpty() && !name.equals(".") && !name.equals(".."),
                    "the object key '%s' has an empty or relative name",
                    key);
        }
    }

    /** Rejects a prefix unless it is empty, or a key followed by a slash. */
    public static void checkPrefix(String prefix) {
        if (!prefix.isEmpty()) {
            Check.argument(prefix.endsWith("/"), "the prefix '%s' must end with a slash", prefix);
            checkKey(prefix.substring(0, prefix.length() - 1));
        }
    }

    /** Rejects an invalid key, and a negative position or length. */
    public static void checkRange(String key, long position, int lengthMax) {
        checkKey(key);
        Check.argument(
                position >= 0 && lengthMax >= 0, "the position and length of a read of %s must not be negative", key);
    }
}
