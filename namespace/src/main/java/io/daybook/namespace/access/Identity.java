package io.daybook.namespace.access;

import io.daybook.base.Internal;

/**
 * Somebody who has shown who he is.
 *
 * @param principal his name
 * @param token id of the token that he has shown; empty for a certificate
 * @param issuedMillis when it was issued, ms since the epoch
 * @param endsMillis from when on it counts no more; {@link Long#MAX_VALUE} for a certificate, which is looked at when the connection is made
 * @param trusted whether it is a proxy of the same namespace, which looks at the rules itself before it asks for somebody
 * @hidden
 */
@Internal
public record Identity(String principal, String token, long issuedMillis, long endsMillis, boolean trusted) {}
