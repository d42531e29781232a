/** What the HTTP and gRPC adapters share because both run on Armeria. */
@NullMarked
package io.daybook.proxy.transport;

import org.jspecify.annotations.NullMarked;
