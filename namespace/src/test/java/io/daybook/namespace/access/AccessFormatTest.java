package io.daybook.namespace.access;

import static io.daybook.namespace.access.AclsTest.allow;
import static io.daybook.namespace.access.AclsTest.deny;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.daybook.namespace.access.Acl.Operation;
import io.daybook.namespace.access.StreamRules.Revoked;
import io.daybook.namespace.access.StreamRules.Rule;
import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.proto.AccessRecord;
import io.daybook.stream.metadata.proto.AccessRule;
import io.daybook.stream.metadata.proto.ArchiveNamespace;
import io.daybook.stream.metadata.proto.ExtendedRules;
import io.daybook.stream.metadata.proto.Revocation;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;
import org.junit.jupiter.api.Test;

final class AccessFormatTest {
    private static final Rule RULE = new Rule("alice", "", Set.of(Permission.READ));
    private static final Acl DENIAL = deny("alice", "secret", Operation.READ);
    private static final ByteString BYTES = ByteString.copyFromUtf8("bytes");
    private static final StreamRules GRANTS = new StreamRules(
                    List.of(RULE, new Rule("bob", "billing-", Set.of(Permission.APPEND), Rule.Match.PREFIX)),
                    List.of(new Revoked("t1", "", 5)))
            .withSecurity("root", true)
            .withAcls(List.of(allow("carol", "c...", Operation.WRITE)))
            .withUsers(List.of(new User(
                    "carol", 7, List.of(new ScramKeys(ScramKeys.Hash.SHA_512, BYTES, 4096, BYTES, BYTES, 8)))));

    private final List<String> warnings = new ArrayList<>();

    private static AccessRecord encode(StreamRules rules) {
        AccessRecord.Builder record = AccessRecord.newBuilder();
        AccessFormat.encode(rules, record);
        return record.build();
    }

    @Test
    void storesOnlyTheOlderKindOfRuleWhereEarlierReleasesSeeIt() {
        AccessRecord record = encode(GRANTS);

        assertThat(AccessFormat.decode(record)).isEqualTo(GRANTS);
        assertThat(record.getRulesList()).extracting(AccessRule::getPrincipal).containsExactly("alice");
        assertThat(record.getRevocationsList()).hasSize(1);
        assertThat(encode(new StreamRules(List.of(RULE), List.of())).getExtendedRules())
                .isEmpty();
    }

    @Test
    void hasStableBytes() throws IOException {
        ByteString compressed =
                encode(StreamRules.NONE.withAcls(List.of(DENIAL))).getExtendedRules();

        assertThat(HexFormat.of().formatHex(new InflaterInputStream(compressed.newInput()).readAllBytes()))
                .isEqualTo("08012a1e0a05616c6963651205544f50494322067365637265742a04524541443001");
    }

    @Test
    void hidesAllRulesFromEarlierReleasesWhileAnAclDenies() {
        StreamRules rules = GRANTS.withAcls(List.of(DENIAL, deny("CN=dave,O=corp", "*", Operation.ALL)));

        AccessRecord record = encode(rules);

        assertThat(record.getRulesList()).isEmpty();
        assertThat(record.getRevocationsList())
                .extracting(Revocation::getPrincipal)
                .contains("alice", "subject/dave");
        assertThat(AccessFormat.decode(record)).isEqualTo(rules);
        assertThat(encode(AccessFormat.decode(record).withAcls(GRANTS.acls().all())))
                .isEqualTo(encode(GRANTS));
    }

    @Test
    void barsEveryKnownPrincipalForADenialOfAll() {
        assertThat(encode(GRANTS.withAcls(List.of(deny("*", "secret", Operation.READ))))
                        .getRevocationsList())
                .extracting(Revocation::getPrincipal)
                .contains("alice", "bob");
    }

    @Test
    void deniesEverythingToThePrincipalOfABarrierWhoseDenialIsLost() {
        AccessRecord restored = encode(GRANTS.withAcls(List.of(DENIAL))).toBuilder()
                .clearExtendedRules()
                .addAllRules(encode(GRANTS).getRulesList())
                .build();

        assertThat(AccessFormat.decode(restored).acls().all()).contains(deny("alice", "*", Operation.ALL));
    }

    @Test
    void refusesALaterFormatAndDamage() throws IOException {
        ByteString.Output later = ByteString.newOutput();
        try (OutputStream output = new DeflaterOutputStream(later)) {
            ExtendedRules.newBuilder().setFormat(2).build().writeTo(output);
        }
        AccessRecord.Builder record = encode(GRANTS).toBuilder();
        ByteString cut = record.getExtendedRules().substring(0, 20);

        assertThatThrownBy(() -> AccessFormat.decode(
                        record.setExtendedRules(later.toByteString()).build()))
                .isInstanceOf(StreamException.Unsupported.class);
        assertThatThrownBy(
                        () -> AccessFormat.decode(record.setExtendedRules(cut).build()))
                .isInstanceOf(StreamException.Corrupt.class);
    }

    @Test
    void restoresNoGrantFromAnArchiveThatLacksItsDenials() {
        AccessRecord current = encode(GRANTS.withAcls(List.of(DENIAL)));
        // What an earlier janitor writes after an earlier command has added a rule.
        ArchiveNamespace archive = ArchiveNamespace.newBuilder()
                .addAllRules(encode(GRANTS).getRulesList())
                .addAllRevocations(current.getRevocationsList())
                .build();

        assertThat(RestoredAccess.of(archive, null, false, warnings::add).rules())
                .isEmpty();
        assertThat(RestoredAccess.of(archive, encode(GRANTS), false, warnings::add)
                        .rules())
                .isEmpty();
        assertThat(warnings)
                .filteredOn(warning -> warning.contains("no rules or ACLs are restored"))
                .hasSize(2);
        assertThat(RestoredAccess.of(archive, current, false, warnings::add)).isEqualTo(AccessFormat.decode(current));
    }
}
