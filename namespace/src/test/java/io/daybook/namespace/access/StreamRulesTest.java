package io.daybook.namespace.access;

import static io.daybook.namespace.access.Permission.APPEND;
import static io.daybook.namespace.access.Permission.DESCRIBE;
import static io.daybook.namespace.access.Permission.READ;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.namespace.StreamName;
import io.daybook.namespace.access.StreamRules.Revoked;
import io.daybook.namespace.access.StreamRules.Rule;
import io.daybook.stream.StreamId;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class StreamRulesTest {
    private static final Identity ALICE = new Identity("alice", "t1", 1_000, 2_000, false);
    private static final Identity BOB = new Identity("bob", "t2", 1_000, 2_000, false);

    private static StreamRules rules(Rule... rules) {
        return new StreamRules(List.of(rules), List.of());
    }

    @Test
    void appliesRuleToStreamAndStreamsBelowIt() {
        StreamRules rules = rules(new Rule("alice", "orders", Set.of(APPEND)));

        assertThat(rules.permit(ALICE, APPEND, "orders")).isTrue();
        assertThat(rules.permit(ALICE, APPEND, "orders/eu/1")).isTrue();
        assertThat(rules.permit(ALICE, APPEND, "orders-old")).isFalse();
        assertThat(rules.permit(ALICE, APPEND, "order")).isFalse();
        assertThat(rules.permit(ALICE, APPEND, "")).isFalse();
        assertThat(rules.permit(ALICE, READ, "orders")).isFalse();
        assertThat(rules.permit(ALICE, DESCRIBE, "orders")).isTrue();
        assertThat(rules.permit(BOB, APPEND, "orders")).isFalse();
    }

    @Test
    void opensARestoredStreamOnlyToAdministrators() {
        StreamRules rules =
                rules(new Rule("*", "", Set.of(READ)), new Rule("bob", "", EnumSet.allOf(Permission.class)));
        String restored = StreamName.ofRestored(new StreamId(7)).value();

        assertThat(rules.permit(ALICE, READ, restored)).isFalse();
        assertThat(rules.permit(ALICE, READ, "_restored/notes")).isTrue();
        assertThat(rules.permit(BOB, READ, restored)).isTrue();
    }

    @Test
    void permitsListingPrefixOnlyIfAllItsStreamsArePermitted() {
        StreamRules rules = rules(new Rule("*", "orders", Set.of(READ)), new Rule("bob", "", Set.of(READ)));

        assertThat(rules.permitAll(ALICE, DESCRIBE, "orders/")).isTrue();
        assertThat(rules.permitAll(ALICE, DESCRIBE, "orders/eu")).isTrue();
        assertThat(rules.permitAll(ALICE, DESCRIBE, "orders"))
                .as("with orders-old")
                .isFalse();
        assertThat(rules.permitAll(ALICE, DESCRIBE, "")).isFalse();
        assertThat(rules.permitAll(BOB, DESCRIBE, "")).isTrue();
    }

    @Test
    void rejectsRevokedTokens() {
        StreamRules rules = new StreamRules(List.of(), List.of(new Revoked("t1", "", 5), new Revoked("", "bob", 999)));

        assertThat(rules.knows(ALICE)).isFalse();
        assertThat(rules.knows(new Identity("alice", "t3", 1, 2, false))).isTrue();
        assertThat(rules.knows(BOB)).as("issued later").isTrue();
        assertThat(rules.knows(new Identity("bob", "", 999, 2_000, false))).isFalse();
    }

    @Test
    void rejectsRuleWithoutPrincipalOrPermission() {
        assertThatThrownBy(() -> new Rule("", "x", Set.of(READ))).hasMessageContaining("principal");
        assertThatThrownBy(() -> new Rule("alice", "x", Set.of())).hasMessageContaining("permits nothing");
    }

    @Test
    void aPrefixRuleCoversEveryNameThatStartsWithIt() {
        StreamRules rules = rules(
                new Rule("alice", "billing-", Set.of(READ), Rule.Match.PREFIX),
                new Rule("alice", "_", Set.of(READ), Rule.Match.PREFIX),
                new Rule("alice", "team-*", Set.of(READ)));

        assertThat(List.of("billing-", "billing-eu/1", "billing", "team-a", "team-*", "_restored/0123456789abcdef"))
                .filteredOn(stream -> rules.permit(ALICE, READ, stream))
                .containsExactly("billing-", "billing-eu/1", "team-*");
        assertThat(rules.permitAll(ALICE, READ, "billing-")).isTrue();
        assertThat(rules.permitAll(ALICE, READ, "billing")).isFalse();
    }

    @Test
    void noRuleForStreamsIncludesTheSecurityPermission() {
        StreamRules rules = rules(new Rule("*", "", EnumSet.allOf(Permission.class)));

        assertThat(rules.permitSecurity(ALICE)).isFalse();
        assertThat(rules.withSecurity("alice", true).permitSecurity(ALICE)).isTrue();
        assertThat(rules.withSecurity("alice", true).permitSecurity(BOB)).isFalse();
    }
}
