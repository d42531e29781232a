/**
 * Checks the links and examples of the manual. {@code Manual} reads the pages, {@code LinkCheck} checks their links, and
 * {@code ExampleCheck} selects the check for each code block. See docs/internals/testing.md#the-manual.
 */
@NullMarked
package io.daybook.manual;

import org.jspecify.annotations.NullMarked;
