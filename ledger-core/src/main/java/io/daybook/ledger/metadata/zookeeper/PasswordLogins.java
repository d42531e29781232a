package io.daybook.ledger.metadata.zookeeper;

import io.daybook.base.config.Secret;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.AppConfigurationEntry.LoginModuleControlFlag;
import javax.security.auth.login.Configuration;
import org.apache.zookeeper.server.auth.DigestLoginModule;
import org.jspecify.annotations.Nullable;

/**
 * Adds one JAAS section for each client that logs in with DIGEST-MD5. ZooKeeper's client takes a password only from the
 * JVM's JAAS configuration, so this class wraps that configuration. All other sections remain as they are.
 *
 * <p>Thread safety: may be called from any thread.
 */
final class PasswordLogins extends Configuration {
    private static final AtomicLong NEXT = new AtomicLong();
    private static final Map<String, AppConfigurationEntry> SECTIONS = new ConcurrentHashMap<>();

    private final Configuration wrapped;

    private PasswordLogins(Configuration wrapped) {
        this.wrapped = wrapped;
    }

    /** Returns a section name that no other client uses, not even one from another class loader. */
    static String newSection() {
        return "daybook-" + Integer.toHexString(System.identityHashCode(SECTIONS)) + "-" + NEXT.incrementAndGet();
    }

    /** Defines or replaces a section. Wraps the JVM's configuration again if the application has replaced it. */
    static synchronized void put(String section, String user, Secret password) {
        SECTIONS.put(
                section,
                new AppConfigurationEntry(
                        DigestLoginModule.class.getName(),
                        LoginModuleControlFlag.REQUIRED,
                        Map.of("username", user, "password", password.reveal())));
        Configuration current = Configuration.getConfiguration();
        if (current.getAppConfigurationEntry(section) == null) {
            Configuration.setConfiguration(new PasswordLogins(current));
        }
    }

    static void remove(String section) {
        SECTIONS.remove(section);
    }

    @Override
    public AppConfigurationEntry @Nullable [] getAppConfigurationEntry(String name) {
        AppConfigurationEntry entry = SECTIONS.get(name);
        return entry == null ? wrapped.getAppConfigurationEntry(name) : new AppConfigurationEntry[] {entry};
    }

    @Override
    public void refresh() {
        wrapped.refresh();
    }
}
