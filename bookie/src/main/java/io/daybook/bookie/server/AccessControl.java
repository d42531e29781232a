package io.daybook.bookie.server;

import io.daybook.base.audit.AuditLog;
import io.daybook.base.exec.Loop;
import io.daybook.bookie.access.AccessFile;
import io.daybook.bookie.access.AccessRules;
import io.daybook.bookie.access.AuthProvider;
import io.daybook.ledger.transport.UnauthenticatedLimit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What the connections of a bookie share that speaks TLS or wants to know its clients. Safe from any loop.
 *
 * @param rules null: everybody may do everything
 * @param namespaces of ledgers, for roles that hold in one
 * @param provider null: only certificates prove who a client is
 */
record AccessControl(
        @Nullable Supplier<AccessRules> rules,
        LedgerNamespaces namespaces,
        @Nullable AuthProvider provider,
        UnauthenticatedLimit unproven,
        AuditLog audit) {

    /**
     * Null for a bookie in clear that is open to everybody, whose requests then cost nothing more. Blocks for reading the rules. Fails with {@link
     * io.daybook.bookie.BookieException.Refused} if they, or the provider, cannot be used.
     *
     * @param files reads the rules again and again; may block
     */
    static @Nullable AccessControl of(SecurityConfig config, Loop files) {
        if (!config.provesClients()) {
            return config.tls().on()
                    ? new AccessControl(null, new LedgerNamespaces(), null, new UnauthenticatedLimit(), new AuditLog())
                    : null;
        }
        AuthProvider provider = config.accessProvider() == null ? null : AuthProvider.named(config.accessProvider());
        Supplier<AccessRules> rules =
                config.accessRules() == null ? () -> AccessRules.DEFAULT : AccessFile.open(config.accessRules(), files);
        return new AccessControl(rules, new LedgerNamespaces(), provider, new UnauthenticatedLimit(), new AuditLog());
    }
}
