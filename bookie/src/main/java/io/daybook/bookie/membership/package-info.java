/**
 * A bookie's membership in the cluster. At startup, {@link io.daybook.bookie.membership.Identity} determines the
 * bookie's id and checks that the directories belong to that bookie. While the bookie runs,
 * {@link io.daybook.bookie.membership.Registration} keeps it in the bookie registry. A bookie registers only after its
 * identity was established and its journal was replayed (R39).
 *
 * <p>All classes are confined to one loop. They do not access ledgers or open sockets. The formats are described in
 * docs/internals/formats/metadata.md.
 */
@NullMarked
package io.daybook.bookie.membership;

import org.jspecify.annotations.NullMarked;
