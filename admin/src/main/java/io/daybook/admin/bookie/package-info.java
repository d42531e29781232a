/**
 * The admin endpoints of a bookie. {@link io.daybook.admin.bookie.BookieAdmin} starts the server before the bookie
 * registers, so that the registration can include the admin port. It serves the bookie's status at
 * {@code /api/v2/bookie} ({@code BookieStatus}), BookKeeper's admin API ({@code BookKeeperApi}), and metrics under
 * BookKeeper's names ({@code BookKeeperMetrics}).
 *
 * <p>Nothing here runs on the bookie's loops. It only reads metrics, and sends requests as a client.
 */
@NullMarked
package io.daybook.admin.bookie;

import org.jspecify.annotations.NullMarked;
