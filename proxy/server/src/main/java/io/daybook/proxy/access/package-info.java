/**
 * The guard of a proxy: {@link io.daybook.proxy.access.Gate} finds out who asks, lets him do what the rules permit, and ends what he has open when they no longer do.
 *
 * <p>Read {@link io.daybook.proxy.access.Demand}, then {@link io.daybook.proxy.access.Admission}. What each request demands stands beside its service.
 */
@NullMarked
package io.daybook.proxy.access;

import org.jspecify.annotations.NullMarked;
