package io.daybook.namespace.access;

import io.daybook.base.Internal;

/**
 * An authenticated client.
 *
 * @param principal the name of the client
 * @param token the id of the token that the client presented, or the empty string if it presented a certificate
 * @param issuedMillis when the credential was issued, in milliseconds since the epoch
 * @param endsMillis when the token expires; {@link Long#MAX_VALUE} for a certificate, whose validity is checked only
 *     when the connection is opened
 * @param trusted whether the client is another proxy of the same namespace, which has already checked the access rules
 *     for the request that it forwards
 * @hidden
 */
@Internal
public record Identity(String principal, String token, long issuedMillis, long endsMillis, boolean trusted) {}
