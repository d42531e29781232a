package io.daybook.namespace.access;

import com.google.protobuf.ByteString;
import io.daybook.base.tls.PeerName;
import io.daybook.namespace.access.StreamRules.Revoked;
import io.daybook.namespace.access.StreamRules.Rule;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.proto.AccessRecord;
import io.daybook.stream.metadata.proto.AccessRecordOrBuilder;
import io.daybook.stream.metadata.proto.AccessRule;
import io.daybook.stream.metadata.proto.AclRecord;
import io.daybook.stream.metadata.proto.ExtendedRules;
import io.daybook.stream.metadata.proto.Revocation;
import io.daybook.stream.metadata.proto.ScramRecord;
import io.daybook.stream.metadata.proto.UserList;
import io.daybook.stream.metadata.proto.UserRecord;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;

/**
 * Converts access rules from and to their stored form, which is described in
 * docs/internals/formats/stream-metadata.md.
 *
 * <p>Earlier releases check no format. They apply the fields {@code rules} and {@code revocations}, and preserve the
 * others. While an ACL denies anything, the rules are therefore stored where those releases do not see them, so that
 * their proxies permit nothing. Their {@code access allow} can still add a visible rule. For that case, a placeholder
 * for the proxies' key keeps their proxies from starting, and <em>barriers</em> among the revocations make the running
 * ones refuse the principals that a denial names.
 */
final class AccessFormat {
    private static final int FORMAT = 1;

    /** The time of a revocation that is a barrier. Earlier releases never drop it, and no credential is newer. */
    private static final long BARRIER_MILLIS = Long.MAX_VALUE - 1;

    /** Too short to be accepted as a key. */
    private static final ByteString KEY_PLACEHOLDER = ByteString.copyFromUtf8("hidden");

    private static final int EXTENDED_BYTES_MAX = 32 << 20;

    private AccessFormat() {}

    /**
     * Decodes a record.
     *
     * @throws StreamException Corrupt if it is damaged, and Unsupported if a later release has written it
     */
    static StreamRules decode(AccessRecord record) {
        ExtendedRules extended = inflate(record.getExtendedRules());
        if (extended.getFormat() > FORMAT) {
            throw new StreamException.Unsupported(
                    "the access rules have format %d, which this release does not know; upgrade it"
                            .formatted(extended.getFormat()),
                    null);
        }
        try {
            List<Rule> rules = new ArrayList<>();
            addRules(extended.getRulesList(), Rule.Match.SUBTREE, rules);
            addRules(record.getRulesList(), Rule.Match.SUBTREE, rules);
            addRules(extended.getPrefixRulesList(), Rule.Match.PREFIX, rules);
            return new StreamRules(
                    rules,
                    record.getRevocationsList().stream()
                            .filter(each -> each.getRevokedMs() != BARRIER_MILLIS)
                            .map(each -> new Revoked(each.getToken(), each.getPrincipal(), each.getRevokedMs()))
                            .toList(),
                    extended.getSecurityPrincipalsList(),
                    aclsOf(record, extended),
                    record.getUsers().getUsersList().stream()
                            .map(AccessFormat::decode)
                            .toList());
        } catch (IllegalArgumentException invalid) {
            throw corrupt(invalid);
        }
    }

    /** Replaces the content of {@code record}, except the proxies' key. */
    static void encode(StreamRules rules, AccessRecord.Builder record) {
        List<Acl> denials = rules.acls().denials();
        List<AccessRule> subtreeRules = encode(rules.rules(), Rule.Match.SUBTREE);
        ExtendedRules.Builder extended = ExtendedRules.newBuilder()
                .addAllRules(denials.isEmpty() ? List.of() : subtreeRules)
                .addAllPrefixRules(encode(rules.rules(), Rule.Match.PREFIX))
                .addAllSecurityPrincipals(rules.securityPrincipals());
        rules.acls().all().forEach(acl -> extended.addAcls(encode(acl)));
        record.clearRules()
                .addAllRules(denials.isEmpty() ? subtreeRules : List.of())
                .setExtendedRules(deflate(extended.build()))
                .clearRevocations();
        Stream.concat(rules.revoked().stream(), barriers(rules, denials))
                .forEach(revoked -> record.addRevocations(Revocation.newBuilder()
                        .setToken(revoked.token())
                        .setPrincipal(revoked.principal())
                        .setRevokedMs(revoked.millis())));
        setProxyKey(record, proxyKey(record));
        if (record.hasUsers() || !rules.users().isEmpty()) {
            record.setUsers(UserList.newBuilder()
                    .addAllUsers(rules.users().values().stream()
                            .map(AccessFormat::encode)
                            .toList()));
        }
    }

    /** Returns the key of the proxies, which is empty until the first one has started. */
    static ByteString proxyKey(AccessRecordOrBuilder record) {
        return hidesKey(record) ? record.getHiddenProxyKey() : record.getProxyKey();
    }

    static void setProxyKey(AccessRecord.Builder record, ByteString key) {
        if (hasBarriers(record)) {
            record.setProxyKey(KEY_PLACEHOLDER).setHiddenProxyKey(key);
        } else {
            record.setProxyKey(key).clearHiddenProxyKey();
        }
    }

    private static boolean hidesKey(AccessRecordOrBuilder record) {
        return record.getProxyKey().equals(KEY_PLACEHOLDER);
    }

    /**
     * Returns whether barriers make earlier proxies refuse every client to which a denial applies. Those proxies can
     * derive another principal from the subject of a certificate.
     */
    static boolean barriersCover(Acl denial) {
        String principal = denial.principal();
        return !principal.equals(StreamRules.ANYBODY)
                && !principal.startsWith("subject/")
                && !Acl.isDistinguishedName(principal);
    }

    /** Returns the digest of the denials that the barriers of a record stand for, or the empty string if it has none. */
    static String digestOfDenials(AccessRecord record) {
        return barriersOf(record).map(Revocation::getToken).collect(Collectors.joining());
    }

    /** Returns whether an earlier release has left a rule or the key visible in spite of a denial. */
    static boolean needsHiding(AccessRecord record) {
        return hasBarriers(record) && (record.getRulesCount() > 0 || !hidesKey(record));
    }

    private static boolean hasBarriers(AccessRecordOrBuilder record) {
        return barriersOf(record).findAny().isPresent();
    }

    private static Stream<Revocation> barriersOf(AccessRecordOrBuilder record) {
        return record.getRevocationsList().stream().filter(each -> each.getRevokedMs() == BARRIER_MILLIS);
    }

    private static Stream<Revoked> barriers(StreamRules rules, List<Acl> denials) {
        if (denials.isEmpty()) {
            return Stream.empty();
        }
        Stream<String> denied = denials.stream().map(Acl::principal);
        // Revocations have no wildcard, so all known principals stand in for it.
        if (denials.stream().anyMatch(acl -> acl.principal().equals(StreamRules.ANYBODY))) {
            denied = Stream.concat(
                    rules.acls().all().stream().map(Acl::principal),
                    rules.rules().stream().map(Rule::principal));
        }
        String digest = "acl-denials-%016x".formatted(ProducerSequence.idOf(denials.toString()));
        return Stream.concat(
                Stream.of(new Revoked(digest, "", BARRIER_MILLIS)),
                denied.distinct()
                        .flatMap(principal -> Acl.isDistinguishedName(principal)
                                ? Stream.concat(
                                        Stream.of(principal), Stream.ofNullable(PeerName.identityOfSubject(principal)))
                                : Stream.of(principal))
                        .distinct()
                        .sorted()
                        .map(principal -> new Revoked("", principal, BARRIER_MILLIS)));
    }

    /** The restore of an earlier release copies the barriers without their denials. They then deny everything. */
    private static Acls aclsOf(AccessRecord record, ExtendedRules extended) {
        List<Acl> acls = new ArrayList<>();
        extended.getAclsList().forEach(acl -> acls.add(decode(acl)));
        if (acls.stream().noneMatch(Acl::deny)) {
            barriersOf(record).filter(barrier -> barrier.getToken().isEmpty()).forEach(barrier -> {
                for (Acl.Resource resource : Acl.Resource.values()) {
                    String name = resource == Acl.Resource.CLUSTER ? Acl.CLUSTER_NAME : Acl.WILDCARD;
                    acls.add(new Acl(barrier.getPrincipal(), resource, false, name, Acl.Operation.ALL, true));
                }
            });
        }
        return new Acls(acls);
    }

    private static void addRules(List<AccessRule> stored, Rule.Match match, List<Rule> rules) {
        for (AccessRule rule : stored) {
            Set<Permission> permissions = EnumSet.noneOf(Permission.class);
            for (Permission each : Permission.values()) {
                // Permissions that only a later release knows are ignored.
                if (rule.getPermissionsList().contains(each.word())) {
                    permissions.add(each);
                }
            }
            if (!permissions.isEmpty()) {
                rules.add(new Rule(rule.getPrincipal(), rule.getPrefix(), permissions, match));
            }
        }
    }

    private static List<AccessRule> encode(List<Rule> rules, Rule.Match match) {
        return rules.stream()
                .filter(rule -> rule.match() == match)
                .map(rule -> AccessRule.newBuilder()
                        .setPrincipal(rule.principal())
                        .setPrefix(rule.prefix())
                        .addAllPermissions(Arrays.stream(Permission.values())
                                .filter(rule.permissions()::contains)
                                .map(Permission::word)
                                .toList())
                        .build())
                .toList();
    }

    private static Acl decode(AclRecord acl) {
        return new Acl(
                acl.getPrincipal(),
                Acl.Resource.valueOf(acl.getResourceType()),
                acl.getPrefixed(),
                acl.getResourceName(),
                Acl.Operation.valueOf(acl.getOperation()),
                acl.getDeny());
    }

    private static AclRecord encode(Acl acl) {
        return AclRecord.newBuilder()
                .setPrincipal(acl.principal())
                .setResourceType(acl.resource().name())
                .setPrefixed(acl.prefixed())
                .setResourceName(acl.name())
                .setOperation(acl.operation().name())
                .setDeny(acl.deny())
                .build();
    }

    private static User decode(UserRecord user) {
        return new User(
                user.getName(),
                user.getCreatedMs(),
                user.getKeysList().stream()
                        .map(keys -> new ScramKeys(
                                ScramKeys.Hash.valueOf(keys.getHash()),
                                keys.getSalt(),
                                keys.getIterations(),
                                keys.getStoredKey(),
                                keys.getServerKey(),
                                keys.getChangedMs()))
                        .toList());
    }

    private static UserRecord encode(User user) {
        UserRecord.Builder record = UserRecord.newBuilder().setName(user.name()).setCreatedMs(user.createdMillis());
        for (ScramKeys keys : user.keys()) {
            record.addKeys(ScramRecord.newBuilder()
                    .setHash(keys.hash().name())
                    .setSalt(keys.salt())
                    .setIterations(keys.iterations())
                    .setStoredKey(keys.storedKey())
                    .setServerKey(keys.serverKey())
                    .setChangedMs(keys.changedMillis()));
        }
        return record.build();
    }

    private static ExtendedRules inflate(ByteString compressed) {
        if (compressed.isEmpty()) {
            return ExtendedRules.getDefaultInstance();
        }
        try (InputStream input = new InflaterInputStream(compressed.newInput())) {
            byte[] bytes = input.readNBytes(EXTENDED_BYTES_MAX + 1);
            // A message that is cut short could still be parsed, without its last denials.
            if (bytes.length > EXTENDED_BYTES_MAX) {
                throw new IOException("they are larger than %d bytes".formatted(EXTENDED_BYTES_MAX));
            }
            return ExtendedRules.parseFrom(bytes);
        } catch (IOException malformed) {
            throw corrupt(malformed);
        }
    }

    private static ByteString deflate(ExtendedRules content) {
        if (content.getSerializedSize() == 0) {
            return ByteString.EMPTY;
        }
        ExtendedRules extended = content.toBuilder().setFormat(FORMAT).build();
        if (extended.getSerializedSize() > EXTENDED_BYTES_MAX) {
            throw tooLarge();
        }
        ByteString.Output compressed = ByteString.newOutput();
        try (OutputStream output = new DeflaterOutputStream(compressed)) {
            extended.writeTo(output);
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return compressed.toByteString();
    }

    static StreamException tooLarge() {
        return new StreamException.Invalid(
                "the namespace has no space for more ACLs or users; delete unused ones, or replace ACLs for single names with ACLs for prefixes");
    }

    private static StreamException corrupt(Exception cause) {
        return new StreamException.Corrupt("cannot parse the stored access rules", cause);
    }
}
