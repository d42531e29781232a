/**
 * The interfaces through which Daybook accesses its environment: {@link io.daybook.base.seam.Transport} and
 * {@link io.daybook.base.seam.Conn} for the network, {@link io.daybook.base.seam.Disk} and
 * {@link io.daybook.base.seam.DiskFile} for files, {@link io.daybook.base.seam.MetaStore},
 * {@link io.daybook.base.seam.Entropy} and {@link io.daybook.base.seam.Host}. {@code Clock} and {@code Loop} have the
 * same role, but are in {@code base.time} and {@code base.exec}.
 *
 * <p>Each interface has a real and a simulated implementation, so that production code runs unchanged in the simulator.
 * One contract test per interface checks that both behave alike.
 */
@NullMarked
package io.daybook.base.seam;

import org.jspecify.annotations.NullMarked;
