package io.daybook.proxy.kafka.security;

import com.google.protobuf.ByteString;
import io.daybook.base.config.Secret;
import io.daybook.namespace.access.ScramKeys;
import io.daybook.namespace.access.ScramKeys.Hash;
import io.daybook.namespace.access.User;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Invents the keys of unknown users. SCRAM sends the salt and the iterations before it checks the password, so they
 * must look like those of a real user, and be the same in each attempt and on each proxy. Immutable.
 */
final class Decoys {
    /** Kafka's Java tools use the digits of a random number as the salt. Other tools use random bytes. */
    private static final Pattern NUMBER = Pattern.compile("[1-9a-z][0-9a-z]{21,25}");

    private static final int NUMBER_BITS = 130;

    /**
     * What a client can observe about keys, apart from the random content of the salt.
     *
     * @param saltBytes the length of the salt, or 0 if it is a number
     */
    private record Shape(int iterations, int saltBytes) {
        static final Shape DEFAULT = new Shape(Scram.ITERATIONS, 0);

        static Shape of(ScramKeys keys) {
            boolean number = NUMBER.matcher(keys.salt().toStringUtf8()).matches();
            return new Shape(keys.iterations(), number ? 0 : keys.salt().size());
        }

        /** Ranks the shapes for one name, so that a new shape changes the decoys of few names. */
        long rank(long name) {
            return new SplittableRandom(name ^ ((long) iterations << 32 | saltBytes)).nextLong();
        }
    }

    private final Secret seed;
    private final Map<Hash, List<Shape>> shapes = new EnumMap<>(Hash.class);

    Decoys(Collection<User> users, Secret seed) {
        this.seed = seed;
        for (Hash hash : Hash.values()) {
            shapes.put(
                    hash,
                    users.stream()
                            .flatMap(user -> Stream.ofNullable(user.keys(hash)))
                            .map(Shape::of)
                            .distinct()
                            .toList());
        }
    }

    /** Returns keys that no password matches. */
    ScramKeys of(String name, Hash hash) {
        long choice = ByteBuffer.wrap(Scram.hmac(seed, "shape " + name)).getLong();
        Shape shape = shapes.getOrDefault(hash, List.of()).stream()
                .max(Comparator.comparingLong(each -> each.rank(choice)))
                .orElse(Shape.DEFAULT);
        ByteString noKey = ByteString.copyFrom(new byte[Scram.keyBytes(hash)]);
        return new ScramKeys(hash, salt(name, hash, shape), shape.iterations(), noKey, noKey, 0);
    }

    private ByteString salt(String name, Hash hash, Shape shape) {
        ByteString random = ByteString.EMPTY;
        do {
            random = random.concat(
                    ByteString.copyFrom(Scram.hmac(seed, "salt %s %d %s".formatted(hash, random.size(), name))));
        } while (random.size() < shape.saltBytes());
        if (shape.saltBytes() > 0) {
            return random.substring(0, shape.saltBytes());
        }
        BigInteger number = new BigInteger(1, random.toByteArray()).shiftRight(random.size() * Byte.SIZE - NUMBER_BITS);
        return ByteString.copyFromUtf8(number.toString(Character.MAX_RADIX));
    }
}
