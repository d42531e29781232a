/** Rules for the test suite itself, as docs/internals/testing.md describes them. */
@NullMarked
package io.daybook.suite;

import org.jspecify.annotations.NullMarked;
