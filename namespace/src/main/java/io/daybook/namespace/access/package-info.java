/**
 * The access rules that proxies enforce for the streams of a namespace. {@link io.daybook.namespace.access.StreamRules}
 * evaluates the rules. {@link io.daybook.namespace.access.AccessStore} keeps them in the metadata store, where every
 * proxy watches them. The rules do not apply to clients that access the metadata store directly.
 *
 * <p>The format is described in docs/internals/formats/stream-metadata.md.
 */
@NullMarked
package io.daybook.namespace.access;

import org.jspecify.annotations.NullMarked;
