package io.daybook.namespace.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.namespace.access.Acl.Operation;
import io.daybook.namespace.access.Acl.Resource;
import io.daybook.namespace.access.Acls.Decision;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

final class AclsTest {
    private static final String SUBJECT = "CN=alice,OU=billing,O=corp";
    private static final Identity ALICE = new Identity("alice", "t", 1, 2, false);

    static Acl allow(String principal, String topic, Operation operation) {
        return acl(principal, topic, operation, false);
    }

    static Acl deny(String principal, String topic, Operation operation) {
        return acl(principal, topic, operation, true);
    }

    /** A name that ends with {@code ...} is a prefix. */
    private static Acl acl(String principal, String topic, Operation operation, boolean deny) {
        return new Acl(principal, Resource.TOPIC, topic.endsWith("..."), topic.replace("...", ""), operation, deny);
    }

    private static Acls of(Acl... acls) {
        return new Acls(List.of(acls));
    }

    private static Decision read(Acls acls, Identity identity, String topic) {
        return acls.decide(identity, Resource.TOPIC, topic, Operation.READ);
    }

    @Test
    void matchesNamesPrefixesAndTheWildcard() {
        Acls acls = of(
                allow("alice", "orders", Operation.READ),
                allow("alice", "billing-...", Operation.READ),
                allow("alice", "*...", Operation.READ));

        assertThat(List.of("orders", "orders2", "order", "billing-", "billing-eu", "billing", "*x"))
                .filteredOn(topic -> read(acls, ALICE, topic) == Decision.ALLOWED)
                .containsExactly("orders", "billing-", "billing-eu", "*x");
        assertThat(acls.decide(ALICE, Resource.GROUP, "orders", Operation.READ)).isEqualTo(Decision.UNDECIDED);
        assertThat(read(of(allow("*", "*", Operation.ALL)), ALICE, "any")).isEqualTo(Decision.ALLOWED);
        assertThat(read(of(allow("bob", "*", Operation.ALL)), ALICE, "any")).isEqualTo(Decision.UNDECIDED);
    }

    @Test
    void aDenialTakesPrecedenceButImpliesNothing() {
        Acls acls = of(allow("alice", "orders", Operation.ALL), deny("*", "o...", Operation.READ));

        assertThat(read(acls, ALICE, "orders")).isEqualTo(Decision.DENIED);
        assertThat(acls.decide(ALICE, Resource.TOPIC, "orders", Operation.DESCRIBE))
                .isEqualTo(Decision.ALLOWED);
        assertThat(acls.decide(ALICE, Resource.TOPIC, "orders", Operation.ALL)).isEqualTo(Decision.DENIED);
    }

    @Test
    void aGrantImpliesTheOperationsThatItDoesOnKafka() {
        assertThat(Arrays.stream(Operation.values()).filter(each -> each.implies(Operation.DESCRIBE)))
                .containsExactly(
                        Operation.ALL,
                        Operation.READ,
                        Operation.WRITE,
                        Operation.DELETE,
                        Operation.ALTER,
                        Operation.DESCRIBE);
        assertThat(Arrays.stream(Operation.values()).filter(each -> each.implies(Operation.DESCRIBE_CONFIGS)))
                .containsExactly(Operation.ALL, Operation.DESCRIBE_CONFIGS, Operation.ALTER_CONFIGS);
    }

    @Test
    void aDistinguishedNameAllowsOnlyItsCertificate() {
        Acls acls = of(allow(SUBJECT, "orders", Operation.READ), allow("subject/alice", "shared", Operation.READ));
        Identity certified = Identity.ofCertificate("subject/alice", SUBJECT, 1);

        assertThat(read(acls, certified, "orders")).isEqualTo(Decision.ALLOWED);
        assertThat(read(acls, certified, "shared")).isEqualTo(Decision.ALLOWED);
        assertThat(read(acls, Identity.ofCertificate("subject/alice", "CN=alice,OU=sales,O=corp", 1), "orders"))
                .isEqualTo(Decision.UNDECIDED);
        assertThat(read(acls, new Identity(SUBJECT, "t", 1, 2, false), "orders"))
                .isEqualTo(Decision.UNDECIDED);
    }

    @Test
    void findsAWritableTopicUnlessDenialsCoverEveryGrant() {
        Acl prefix = allow("alice", "billing-...", Operation.WRITE);

        assertThat(of(prefix, deny("alice", "billing-", Operation.ALL)).allowsOnSomeTopic(ALICE, Operation.WRITE))
                .isTrue();
        assertThat(of(prefix, deny("*", "bill...", Operation.WRITE)).allowsOnSomeTopic(ALICE, Operation.WRITE))
                .isFalse();
        assertThat(of(allow("alice", "*", Operation.ALL), deny("alice", "*", Operation.WRITE))
                        .allowsOnSomeTopic(ALICE, Operation.WRITE))
                .isFalse();
    }

    @Test
    void findsTheDenialsThatAListingCouldReveal() {
        Acls acls = of(deny("alice", "secret", Operation.ALL), deny("alice", "hr-...", Operation.DESCRIBE));

        assertThat(List.of("", "sec", "secret/", "secret/notes/", "secrets", "hr-eu", "orders"))
                .filteredOn(prefix -> acls.deniesOnSomeTopic(ALICE, Operation.DESCRIBE, prefix))
                .containsExactly("", "sec", "secret/", "hr-eu");
    }
}
