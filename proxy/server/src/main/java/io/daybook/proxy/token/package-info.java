/**
 * Tokens that say who asks: JSON web tokens (RFC 7519) of one signature (RFC 7515). {@link io.daybook.proxy.token.TokenKey} signs and checks, {@link
 * io.daybook.proxy.token.Token} is what stands in one.
 *
 * <p>The key decides which algorithm counts, never the token. Nothing here knows who may do what.
 */
@NullMarked
package io.daybook.proxy.token;

import org.jspecify.annotations.NullMarked;
