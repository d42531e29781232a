/** gRPC calls from one proxy to another: forwarded requests and the handover of streams. */
@NullMarked
package io.daybook.proxy.peer;

import org.jspecify.annotations.NullMarked;
