/**
 * The {@link io.daybook.base.Internal} annotation. The subpackages contain the infrastructure that all modules share:
 * threads, time, configuration, metrics, TLS, and the interfaces to the network, disks and metadata.
 */
@NullMarked
package io.daybook.base;

import org.jspecify.annotations.NullMarked;
