package io.daybook.namespace.access;

import io.daybook.base.Internal;
import java.util.Comparator;
import java.util.Locale;
import javax.security.auth.x500.X500Principal;

/**
 * One entry of Kafka's access control lists. It applies to all hosts.
 *
 * @param principal the name after {@code User:}; {@code *} for all principals
 * @param prefixed whether the entry applies to all resources whose names start with {@code name}
 * @param name the name of the resource. Unless it is a prefix, {@code *} stands for all resources of the type.
 * @hidden
 */
@Internal
public record Acl(String principal, Resource resource, boolean prefixed, String name, Operation operation, boolean deny)
        implements Comparable<Acl> {

    /** The name of the only resource of the type {@link Resource#CLUSTER}. */
    public static final String CLUSTER_NAME = "kafka-cluster";

    static final String WILDCARD = "*";

    private static final Comparator<Acl> ORDER = Comparator.comparing(Acl::principal)
            .thenComparing(Acl::resource)
            .thenComparing(Acl::prefixed)
            .thenComparing(Acl::name)
            .thenComparing(Acl::operation)
            .thenComparing(Acl::deny);

    /**
     * The types of resources. The constants have Kafka's names, and are stored by name.
     *
     * @hidden
     */
    public enum Resource {
        TOPIC,
        GROUP,
        TRANSACTIONAL_ID,
        CLUSTER
    }

    /**
     * The operations. The constants have Kafka's names, and are stored by name.
     *
     * @hidden
     */
    public enum Operation {
        ALL,
        READ,
        WRITE,
        CREATE,
        DELETE,
        ALTER,
        DESCRIBE,
        CLUSTER_ACTION,
        DESCRIBE_CONFIGS,
        ALTER_CONFIGS,
        IDEMPOTENT_WRITE,
        CREATE_TOKENS,
        DESCRIBE_TOKENS,
        TWO_PHASE_COMMIT;

        /** Returns whether an entry that allows this operation also allows {@code requested}. */
        boolean implies(Operation requested) {
            return this == ALL
                    || this == requested
                    || switch (requested) {
                        case DESCRIBE -> this == READ || this == WRITE || this == DELETE || this == ALTER;
                        case DESCRIBE_CONFIGS -> this == ALTER_CONFIGS;
                        default -> false;
                    };
        }

        /** Returns whether an entry that denies this operation denies {@code requested}, or a part of it. */
        boolean overlaps(Operation requested) {
            return this == ALL || this == requested || requested == ALL;
        }

        /** Returns the name in Kafka's tools, such as {@code DescribeConfigs}. */
        public String word() {
            StringBuilder word = new StringBuilder();
            for (String part : name().split("_", -1)) {
                word.append(part.charAt(0)).append(part.substring(1).toLowerCase(Locale.ROOT));
            }
            return word.toString();
        }
    }

    /** Returns whether a principal has the form of a certificate's subject, such as {@code CN=alice,O=corp}. */
    public static boolean isDistinguishedName(String principal) {
        try {
            return principal.contains("=")
                    && !new X500Principal(principal).getName().isEmpty();
        } catch (IllegalArgumentException otherName) {
            return false;
        }
    }

    boolean isWildcard() {
        return !prefixed && name.equals(WILDCARD);
    }

    @Override
    public int compareTo(Acl other) {
        return ORDER.compare(this, other);
    }

    /** Returns a phrase for the resources, such as {@code topic orders} or {@code group prefix billing-}. */
    public String resources() {
        String type = resource.name().toLowerCase(Locale.ROOT).replace('_', ' ');
        return resource == Resource.CLUSTER && !prefixed ? type : type + (prefixed ? " prefix " : " ") + name;
    }

    @Override
    public String toString() {
        return "%s User:%s %s on %s".formatted(deny ? "deny" : "allow", principal, operation.word(), resources());
    }
}
