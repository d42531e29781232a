/** Commands for trying out and developing Daybook, such as {@code dev}, {@code demo} and {@code simulate}. */
@NullMarked
package io.daybook.cli.dev;

import org.jspecify.annotations.NullMarked;
