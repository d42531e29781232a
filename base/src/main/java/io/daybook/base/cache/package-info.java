/** Heap caches, built with Caffeine. */
@NullMarked
package io.daybook.base.cache;

import org.jspecify.annotations.NullMarked;
