package io.daybook.bookie.server;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.tls.TlsMode;
import io.daybook.base.tls.TlsSettings;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Who may talk to a bookie, and how: the keys {@code tls.*}, {@code access.*} and {@code unsafe-plaintext} of section {@code bookie}. Described in docs/security.md.
 *
 * @param tls encryption, also of what the bookie asks others
 * @param accessRules file of {@link io.daybook.bookie.access.AccessRules}; null: their default, where clients must prove who they are
 * @param accessProvider name of an {@link io.daybook.bookie.access.AuthProvider}; null: only certificates prove anything
 * @param unsafePlaintext whether other machines may be served without any proof
 */
public record SecurityConfig(
        TlsSettings tls,
        @Nullable Path accessRules,
        @Nullable String accessProvider,
        boolean unsafePlaintext) {
    /** Everything in clear, for everybody who reaches the bookie. */
    public static final SecurityConfig OPEN = new SecurityConfig(TlsSettings.OFF, null, null, false);

    static SecurityConfig from(ConfigSection bookie) {
        TlsSettings tls = TlsSettings.from(bookie.section("tls"), true);
        ConfigSection access = bookie.section("access");
        String rules = access.text("rules", "");
        String provider = access.text("provider", "");
        if (!rules.isEmpty() && provider.isEmpty() && !tls.on()) {
            access.problem("rules", "is set, but nobody can prove who they are; set bookie.tls.mode, too");
        }
        return new SecurityConfig(
                tls, path(access, rules), provider.isEmpty() ? null : provider, bookie.bool("unsafe-plaintext", false));
    }

    private static @Nullable Path path(ConfigSection access, String rules) {
        try {
            return rules.isEmpty() ? null : Path.of(rules);
        } catch (InvalidPathException noPath) {
            access.problem("rules", "'%s' is no name of a file".formatted(rules));
            return null;
        }
    }

    /** Whether clients must prove who they are before anything is done for them. */
    public boolean provesClients() {
        return tls.mode() == TlsMode.REQUIRED || accessRules != null || accessProvider != null;
    }

    /** Returns a builder that starts from {@link #OPEN}. */
    public static Builder builder() {
        return OPEN.toBuilder();
    }

    /** Returns a builder that starts from this configuration. */
    public Builder toBuilder() {
        return new Builder(this);
    }

    /** Builds a {@link SecurityConfig}. Values are validated by {@link #build}. Not thread-safe. */
    public static final class Builder {
        private TlsSettings tls;
        private @Nullable Path accessRules;
        private @Nullable String accessProvider;
        private boolean unsafePlaintext;

        private Builder(SecurityConfig from) {
            tls = from.tls;
            accessRules = from.accessRules;
            accessProvider = from.accessProvider;
            unsafePlaintext = from.unsafePlaintext;
        }

        /** Sets the encryption of incoming and outgoing connections. */
        public Builder tls(TlsSettings tls) {
            this.tls = tls;
            return this;
        }

        /** Sets the file of access rules, or null for the default rules. */
        public Builder accessRules(@Nullable Path accessRules) {
            this.accessRules = accessRules;
            return this;
        }

        /** Sets the name of the authentication provider, or null to accept certificates only. */
        public Builder accessProvider(@Nullable String accessProvider) {
            this.accessProvider = accessProvider;
            return this;
        }

        /** Sets whether other machines may connect without authentication. */
        public Builder unsafePlaintext(boolean unsafePlaintext) {
            this.unsafePlaintext = unsafePlaintext;
            return this;
        }

        /** Returns the configuration. The builder can be used again. */
        public SecurityConfig build() {
            return new SecurityConfig(tls, accessRules, accessProvider, unsafePlaintext);
        }
    }
}
