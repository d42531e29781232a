/** The {@code daybook tls} commands, and the certificate authority that they share with {@code daybook dev --tls}. */
@NullMarked
package io.daybook.cli.tls;

import org.jspecify.annotations.NullMarked;
