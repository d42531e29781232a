package io.daybook.proxy.kafka.security;

import io.daybook.namespace.access.ScramKeys;
import io.daybook.namespace.access.ScramKeys.Hash;
import io.daybook.namespace.access.User;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.service.SecurityOperations;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData.AlterUserScramCredentialsResult;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData.UserName;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.CredentialInfo;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.DescribeUserScramCredentialsResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.AlterUserScramCredentialsRequest;
import org.apache.kafka.common.requests.AlterUserScramCredentialsResponse;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DescribeUserScramCredentialsRequest;
import org.apache.kafka.common.requests.DescribeUserScramCredentialsResponse;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.jspecify.annotations.Nullable;

/** Serves DescribeUserScramCredentials and AlterUserScramCredentials. */
final class UserHandlers {
    private static final int SALT_BYTES_MAX = 256;

    private UserHandlers() {}

    static CompletableFuture<AbstractResponse> describe(SecurityOperations operations, KafkaRequest request) {
        List<UserName> named = request.message(DescribeUserScramCredentialsRequest.class)
                .data()
                .users();
        return operations.read(request.caller()).thenApply(rules -> {
            Map<String, Integer> counts = new LinkedHashMap<>();
            if (named.isEmpty()) {
                rules.users().keySet().forEach(name -> counts.put(name, 1));
            } else {
                named.forEach(user -> counts.merge(user.name(), 1, Integer::sum));
            }
            DescribeUserScramCredentialsResponseData response =
                    new DescribeUserScramCredentialsResponseData().setErrorMessage(null);
            counts.forEach((name, count) ->
                    response.results().add(describe(name, rules.users().get(name), count > 1)));
            return new DescribeUserScramCredentialsResponse(response);
        });
    }

    private static DescribeUserScramCredentialsResult describe(String name, @Nullable User user, boolean repeated) {
        DescribeUserScramCredentialsResult result = new DescribeUserScramCredentialsResult().setUser(name);
        if (repeated) {
            return result.setErrorCode(Errors.DUPLICATE_RESOURCE.code())
                    .setErrorMessage("the request names this user more than once; name it once");
        }
        if (user == null) {
            return result.setErrorCode(Errors.RESOURCE_NOT_FOUND.code()).setErrorMessage("there is no such user");
        }
        return result.setErrorMessage(null)
                .setCredentialInfos(user.keys().stream()
                        .map(keys -> new CredentialInfo()
                                .setMechanism(Scram.mechanism(keys.hash()).type())
                                .setIterations(keys.iterations()))
                        .toList());
    }

    static CompletableFuture<AbstractResponse> alter(
            SecurityOperations operations, KafkaRequest request, long nowMillis) {
        AlterUserScramCredentialsRequestData data =
                request.message(AlterUserScramCredentialsRequest.class).data();
        Map<String, Alteration> all = new LinkedHashMap<>();
        data.deletions()
                .forEach(each -> all.computeIfAbsent(each.name(), name -> new Alteration())
                        .delete(each.mechanism()));
        data.upsertions()
                .forEach(each -> all.computeIfAbsent(each.name(), name -> new Alteration())
                        .set(each, nowMillis));
        Map<String, UnaryOperator<User>> valid = new LinkedHashMap<>();
        all.forEach((name, alteration) -> {
            if (alteration.invalid == null) {
                valid.put(name, alteration);
            }
        });
        return operations.changeUsers(request.caller(), valid).thenApply(changed -> {
            AlterUserScramCredentialsResponseData response = new AlterUserScramCredentialsResponseData();
            all.forEach((name, alteration) -> response.results().add(alteration.result(name)));
            return new AlterUserScramCredentialsResponse(response);
        });
    }

    /** The changes of one user, which are applied together or not at all. */
    private static final class Alteration implements UnaryOperator<User> {
        private final Set<Hash> deleted = EnumSet.noneOf(Hash.class);
        private final Map<Hash, ScramKeys> added = new EnumMap<>(Hash.class);
        private @Nullable ApiException invalid;

        // Stays set if an attempt whose response was lost has deleted the keys, and the next one finds none.
        private volatile boolean applied;

        void delete(byte mechanism) {
            try {
                deleted.add(unusedHash(mechanism));
            } catch (ApiException refused) {
                invalid = refused;
            }
        }

        void set(ScramCredentialUpsertion wanted, long nowMillis) {
            try {
                Hash hash = unusedHash(wanted.mechanism());
                check(wanted, hash);
                added.put(
                        hash,
                        Scram.derive(hash, wanted.salt(), wanted.saltedPassword(), wanted.iterations(), nowMillis));
            } catch (ApiException refused) {
                invalid = refused;
            }
        }

        private Hash unusedHash(byte mechanism) {
            for (Hash hash : Hash.values()) {
                if (Scram.mechanism(hash).type() != mechanism) {
                    continue;
                }
                if (deleted.contains(hash) || added.containsKey(hash)) {
                    throw Errors.DUPLICATE_RESOURCE.exception(
                            "the request alters %s of this user more than once".formatted(hash.mechanism()));
                }
                return hash;
            }
            throw Errors.UNSUPPORTED_SASL_MECHANISM.exception("use SCRAM-SHA-256 or SCRAM-SHA-512");
        }

        private static void check(ScramCredentialUpsertion wanted, Hash hash) {
            try {
                User.checkName(wanted.name());
            } catch (IllegalArgumentException invalid) {
                throw Errors.UNACCEPTABLE_CREDENTIAL.exception(invalid.getMessage());
            }
            ScramMechanism mechanism = Scram.mechanism(hash);
            if (wanted.iterations() < mechanism.minIterations() || wanted.iterations() > mechanism.maxIterations()) {
                throw Errors.UNACCEPTABLE_CREDENTIAL.exception("the iterations are %d, but must be %d to %d"
                        .formatted(wanted.iterations(), mechanism.minIterations(), mechanism.maxIterations()));
            }
            if (wanted.salt().length == 0
                    || wanted.salt().length > SALT_BYTES_MAX
                    || wanted.saltedPassword().length != Scram.keyBytes(hash)) {
                throw Errors.UNACCEPTABLE_CREDENTIAL.exception(
                        "the salt must have 1 to %d bytes, and the salted password %d"
                                .formatted(SALT_BYTES_MAX, Scram.keyBytes(hash)));
            }
        }

        @Override
        public User apply(User user) {
            if (!applied && deleted.stream().anyMatch(hash -> user.keys(hash) == null)) {
                return user;
            }
            applied = true;
            User changed = user;
            for (Hash hash : deleted) {
                changed = changed.without(hash);
            }
            for (ScramKeys keys : added.values()) {
                changed = changed.with(keys);
            }
            return changed;
        }

        AlterUserScramCredentialsResult result(String name) {
            ApiError error = invalid != null
                    ? ApiError.fromThrowable(invalid)
                    : applied
                            ? ApiError.NONE
                            : new ApiError(Errors.RESOURCE_NOT_FOUND, "the user has no password for this mechanism");
            return new AlterUserScramCredentialsResult()
                    .setUser(name)
                    .setErrorCode(error.error().code())
                    .setErrorMessage(error.message());
        }
    }
}
