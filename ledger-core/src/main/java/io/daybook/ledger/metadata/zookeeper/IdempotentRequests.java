package io.daybook.ledger.metadata.zookeeper;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.metadata.zookeeper.ZooKeeperSession.Request;
import org.apache.curator.framework.api.CuratorEvent;
import org.apache.zookeeper.KeeperException.Code;

/** Executes requests that are safe to repeat after a lost response. */
interface IdempotentRequests {
    /**
     * Completes on {@code loop} with the response, or fails with {@code MetaException}. A missing node is not a
     * failure; see {@link #exists}.
     *
     * @param operation what the request does, for error messages
     */
    Promise<CuratorEvent> execute(String operation, Loop loop, Request request);

    static boolean exists(CuratorEvent response) {
        return response.getResultCode() == Code.OK.intValue();
    }
}
