package io.daybook.ledger.metadata.zookeeper;

import java.util.List;
import org.apache.curator.framework.api.ACLProvider;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.data.ACL;

/**
 * Provides the ACL of new nodes. A client with credentials restricts its nodes only if the ledgers root is restricted.
 * While the root is open, other clients may still run without credentials, and they need access to the new nodes.
 *
 * <p>Thread safety: may be called from any thread.
 */
final class NodeAccess implements ACLProvider {
    private volatile boolean restricted;

    /** Sets whether new nodes are accessible only with this client's credentials. */
    void setRestricted(boolean restricted) {
        this.restricted = restricted;
    }

    @Override
    public List<ACL> getDefaultAcl() {
        return restricted ? Ids.CREATOR_ALL_ACL : Ids.OPEN_ACL_UNSAFE;
    }

    @Override
    public List<ACL> getAclForPath(String path) {
        return getDefaultAcl();
    }
}
