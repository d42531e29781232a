/** The programs of the Java guide, docs/develop/java.md. */
@NullMarked
package io.daybook.tutorials.guide;

import org.jspecify.annotations.NullMarked;
