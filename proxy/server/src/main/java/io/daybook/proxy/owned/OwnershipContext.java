package io.daybook.proxy.owned;

import io.daybook.base.exec.Loop;
import io.daybook.namespace.Namespace;

/**
 * The components that are shared by the background tasks that move this proxy's streams.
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
