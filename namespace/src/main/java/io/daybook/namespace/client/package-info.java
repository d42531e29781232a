/**
 * The client that accesses a namespace directly, through the metadata store and the bookies.
 *
 * <p>{@link io.daybook.namespace.client.Namespaces} assembles the client from its components. {@code StoredNamespace}
 * resolves stream names, and {@code NamedStream} implements the operations on one stream. Neither caches the state of a
 * stream. {@code NamespaceLifecycle} runs the calls on the loop and closes all handles. {@code CursorAcquisition} and
 * {@code HeldCursor} implement the leases of cursors.
 *
 * <p>This is the only package of streams and namespaces that chooses the implementations of the clock, the metadata
 * store and the ledger client.
 */
@NullMarked
package io.daybook.namespace.client;

import org.jspecify.annotations.NullMarked;
