package io.daybook.bookie.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.bookie.BookieException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class AccessRulesTest {

    @Test
    void combinesRolesOfMatchingLinesOnly() {
        AccessRules rules = AccessRules.parse("""
                # who may what
                client/app     write      # its own ledgers
                client/*       read
                subject/old-1  recover replicate
                """, "rules");

        assertThat(rules.roles("client/app")).containsExactly(Role.WRITE, Role.READ);
        assertThat(rules.roles("client/app2")).containsExactly(Role.READ);
        assertThat(rules.roles("subject/old-1")).containsExactly(Role.RECOVER, Role.REPLICATE);
        assertThat(rules.roles("subject/old-10")).isEmpty();
        assertThat(rules.roles("bookie/b1")).isEmpty();
    }

    @Test
    void limitsRuleToOneNamespace() {
        AccessRules rules = AccessRules.parse("client/* read\nclient/billing write recover in:billing", "rules");

        assertThat(rules.roles("client/billing")).containsExactly(Role.READ);
        assertThat(rules.roles("client/billing", "billing")).containsExactly(Role.WRITE, Role.READ, Role.RECOVER);
        assertThat(rules.roles("client/billing", "orders")).containsExactly(Role.READ);
        assertThat(rules.hasNamespaceRules("client/billing")).isTrue();
        assertThat(rules.hasNamespaceRules("client/orders")).isFalse();
    }

    @Test
    void grantsDefaultRolesByKindOfPeer() {
        assertThat(AccessRules.DEFAULT.roles("client/admin")).contains(Role.ADMIN);
        assertThat(AccessRules.DEFAULT.roles("client/app")).doesNotContain(Role.ADMIN, Role.REPLICATE);
        assertThat(AccessRules.DEFAULT.roles("bookie/b1")).doesNotContain(Role.ADMIN, Role.WRITE);
        assertThat(AccessRules.DEFAULT.roles("subject/somebody")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "client/app",
                "client/app writes",
                "cli*nt/app read",
                "client/app in:a",
                "client/app read in:a in:b"
            })
    void reportsNumberOfInvalidLine(String line) {
        assertThatThrownBy(() -> AccessRules.parse("client/a read\n" + line, "rules.txt"))
                .isInstanceOf(BookieException.Refused.class)
                .hasMessageContaining("rules.txt, line 2");
    }
}
