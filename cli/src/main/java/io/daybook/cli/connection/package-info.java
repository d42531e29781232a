/** Selects the cluster and namespace of a command, and connects to them. */
@NullMarked
package io.daybook.cli.connection;

import org.jspecify.annotations.NullMarked;
