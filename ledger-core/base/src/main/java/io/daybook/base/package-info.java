/**
 * The {@link io.daybook.base.Internal} annotation. The packages below this one hold what all modules share: threads,
 * time, configuration, metrics, TLS and the interfaces to the outside.
 */
@NullMarked
package io.daybook.base;

import org.jspecify.annotations.NullMarked;
