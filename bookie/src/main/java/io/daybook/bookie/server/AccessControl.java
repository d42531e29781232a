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
 * The security state that all connections of a bookie share, if it uses TLS or authenticates its clients. Thread-safe.
 *
 * @param rules the current access rules; null if clients need not authenticate and may do everything
 * @param namespaces looks up the namespace of a ledger, for rules that are limited to one
 * @param provider the authentication plug-in; null if clients can authenticate only with certificates
 * @param unauthenticated limits the connections that have not authenticated yet
 * @param audit the log of denied requests
 */
record AccessControl(
        @Nullable Supplier<AccessRules> rules,
        LedgerNamespaces namespaces,
        @Nullable AuthProvider provider,
        UnauthenticatedLimit unauthenticated,
        AuditLog audit) {

    /**
     * Creates the state for a configuration, and blocks while it reads the rules.
     *
     * @param reloadLoop the loop that reloads the rules file, and so may block
     * @return null for a plaintext bookie without authentication, whose requests then skip all checks
     * @throws io.daybook.bookie.BookieException.Refused if the rules or the provider cannot be loaded
     */
    static @Nullable AccessControl of(SecurityConfig config, Loop reloadLoop) {
        if (!config.provesClients()) {
            return config.tls().on()
                    ? new AccessControl(null, new LedgerNamespaces(), null, new UnauthenticatedLimit(), new AuditLog())
                    : null;
        }
        AuthProvider provider = config.accessProvider() == null ? null : AuthProvider.named(config.accessProvider());
        Supplier<AccessRules> rules = config.accessRules() == null
                ? () -> AccessRules.DEFAULT
                : AccessFile.open(config.accessRules(), reloadLoop);
        return new AccessControl(rules, new LedgerNamespaces(), provider, new UnauthenticatedLimit(), new AuditLog());
    }
}
