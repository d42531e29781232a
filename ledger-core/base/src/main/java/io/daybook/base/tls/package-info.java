/**
 * Certificates: {@link io.daybook.base.tls.TlsConfig} names the files, {@link io.daybook.base.tls.TlsCredentials} is what they hold, checked, and {@link
 * io.daybook.base.tls.TlsContexts} keeps Netty's contexts up to date with them while the process runs. {@link io.daybook.base.tls.PeerName} is who a certificate
 * belongs to.
 *
 * <p>Nothing here opens a connection; transports do. Files are read on a thread of {@code TlsContexts}, which does the arithmetic of handshakes too.
 */
@NullMarked
package io.daybook.base.tls;

import org.jspecify.annotations.NullMarked;
