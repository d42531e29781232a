/**
 * The messages and codecs of BookKeeper's wire protocol. {@link io.daybook.ledger.protocol.Request},
 * {@link io.daybook.ledger.protocol.Response} and {@link io.daybook.ledger.protocol.Status} are independent of the
 * protocol version, and {@code WireV2} and {@code WireV3} convert them to and from frames. This package opens no
 * sockets. The format is described in docs/internals/formats/wire.md.
 */
@NullMarked
package io.daybook.ledger.protocol;

import org.jspecify.annotations.NullMarked;
