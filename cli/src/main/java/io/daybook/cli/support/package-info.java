/** The basics that all commands share: exit codes, failures, confirmation options and shutdown handling. */
@NullMarked
package io.daybook.cli.support;

import org.jspecify.annotations.NullMarked;
