package io.daybook.ledger.metadata;

import io.daybook.base.config.ConfigSection;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The SASL login to ZooKeeper, from the section {@code metadata.sasl}. It is either a user with a password
 * (DIGEST-MD5), or a section of the JVM's JAAS configuration, as Kerberos needs.
 *
 * @param user the user for DIGEST-MD5, or null
 * @param passwordFile the file with the password of {@code user}, or null if there is no user
 * @param jaasSection the name of a section in the JAAS configuration, or null
 * @param serverPrincipal the Kerberos principal of the servers, or null for {@code zookeeper/HOST}
 */
public record SaslSettings(
        @Nullable String user,
        @Nullable Path passwordFile,
        @Nullable String jaasSection,
        @Nullable String serverPrincipal) {

    /** No login, unless the JVM's JAAS configuration has ZooKeeper's standard section {@code Client}. */
    public static final SaslSettings OFF = new SaslSettings(null, null, null, null);

    public SaslSettings {
        if ((user == null) != (passwordFile == null)) {
            throw new IllegalArgumentException("user and password-file must be set together");
        }
        if (user != null && jaasSection != null) {
            throw new IllegalArgumentException("user and jaas-section are two different logins; keep one");
        }
        if (serverPrincipal != null && jaasSection == null) {
            throw new IllegalArgumentException("server-principal applies only to Kerberos; set jaas-section, too");
        }
    }

    static SaslSettings from(ConfigSection section) {
        String user = text(section, "user");
        String file = text(section, "password-file");
        String jaasSection = text(section, "jaas-section");
        String principal = text(section, "server-principal");
        try {
            return new SaslSettings(user, file == null ? null : Path.of(file), jaasSection, principal);
        } catch (InvalidPathException invalid) {
            section.problem("password-file", "is not a valid file name");
        } catch (IllegalArgumentException conflict) {
            String key = user != null ? "user" : file != null ? "password-file" : "server-principal";
            section.problem(key, String.valueOf(conflict.getMessage()));
        }
        return OFF;
    }

    private static @Nullable String text(ConfigSection section, String key) {
        String text = section.text(key, "");
        return text.isEmpty() ? null : text;
    }

    /** Returns whether these settings name a login. */
    public boolean on() {
        return user != null || jaasSection != null;
    }
}
