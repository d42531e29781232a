package io.daybook.proxy.owned;

import io.daybook.base.exec.Loop;
import io.daybook.namespace.Namespace;

/**
 * What the tasks share that move the streams of a proxy.
 *
 * @param self the URL of this proxy
 * @param loop the main loop
 */
record OwnershipContext(
        Namespace namespace,
        String self,
        OtherProxies proxies,
        RegisteredProxies registered,
        Placement placement,
        OwnershipTables tables,
        Loop loop) {}
