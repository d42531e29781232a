/**
 * TLS certificates and keys. {@link io.daybook.base.tls.TlsConfig} names the files, and
 * {@link io.daybook.base.tls.TlsCredentials} holds their validated contents. {@link io.daybook.base.tls.TlsContexts}
 * provides Netty SSL contexts and reloads them when the files change. {@link io.daybook.base.tls.PeerName} is the
 * identity in a certificate.
 *
 * <p>This package opens no connections. Transports do that.
 */
@NullMarked
package io.daybook.base.tls;

import org.jspecify.annotations.NullMarked;
