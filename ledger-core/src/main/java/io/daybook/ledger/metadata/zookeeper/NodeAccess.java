package io.daybook.ledger.metadata.zookeeper;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.apache.curator.framework.api.ACLProvider;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooDefs.Perms;
import org.apache.zookeeper.data.ACL;

/**
 * Provides the ACL of new nodes, which follows the ACL of the ledgers root.
 *
 * <ul>
 *   <li>While the root is open, new nodes are open, because other clients may still run without credentials.
 *   <li>If the root gives all permissions to some passwords or SASL users, and nothing to others, new nodes get the
 *       same ACL. During a password rotation they therefore accept both passwords, whichever one their creator has.
 *   <li>With any other ACL on the root, new nodes are accessible only with their creator's credentials.
 * </ul>
 *
 * <p>Thread safety: may be called from any thread.
 */
final class NodeAccess implements ACLProvider {
    private static final Set<String> SHARED_SCHEMES = Set.of(Logins.SCHEME, "sasl");

    private volatile List<ACL> acl = Ids.OPEN_ACL_UNSAFE;

    /** Adopts the current ACL of the ledgers root. */
    void follow(List<ACL> root) {
        if (isInherited(root)) {
            acl = new ArrayList<>(root);
        } else {
            acl = root.equals(Ids.OPEN_ACL_UNSAFE) ? Ids.OPEN_ACL_UNSAFE : Ids.CREATOR_ALL_ACL;
        }
    }

    /** Returns whether new nodes get {@code root} as their ACL. */
    static boolean isInherited(List<ACL> root) {
        return !root.isEmpty() && root.stream().allMatch(NodeAccess::isShared);
    }

    /** Returns whether {@code entry} gives all permissions to an identity that all processes of a cluster can have. */
    static boolean isShared(ACL entry) {
        return entry.getPerms() == Perms.ALL
                && SHARED_SCHEMES.contains(entry.getId().getScheme());
    }

    /** Returns the number of passwords that {@code acl} lists. */
    static long passwords(List<ACL> acl) {
        return acl.stream()
                .filter(entry -> entry.getId().getScheme().equals(Logins.SCHEME))
                .count();
    }

    boolean restricted() {
        return !acl.equals(Ids.OPEN_ACL_UNSAFE);
    }

    @Override
    public List<ACL> getDefaultAcl() {
        return acl;
    }

    @Override
    public List<ACL> getAclForPath(String path) {
        return acl;
    }
}
