/**
 * Signs and verifies JSON Web Tokens (RFC 7519) with Nimbus JOSE+JWT, and loads their keys.
 *
 * <p>{@link io.daybook.proxy.token.TokenVerifier} checks a token against {@link io.daybook.proxy.token.TokenKey}s,
 * which come from {@link io.daybook.proxy.token.KeyFiles} or from an identity provider ({@link
 * io.daybook.proxy.token.IssuerClient}). The key determines which algorithms are accepted, and keys or key URLs in a
 * token's header are never used (RFC 8725). Authorization is in {@code io.daybook.proxy.access}.
 */
@NullMarked
package io.daybook.proxy.token;

import org.jspecify.annotations.NullMarked;
