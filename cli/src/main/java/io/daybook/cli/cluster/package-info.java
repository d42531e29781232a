/** The {@code daybook cluster} commands. */
@NullMarked
package io.daybook.cli.cluster;

import org.jspecify.annotations.NullMarked;
