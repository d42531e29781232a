/**
 * The programs of the tutorials and guides. Each tutorial has a package, a page in docs/learn/tutorials, a test, and a
 * {@code main} method whose argument is the URI of a cluster. {@code daybook tutorial N} runs one of them.
 */
@NullMarked
package io.daybook.tutorials;

import org.jspecify.annotations.NullMarked;
