/** Opens object stores by their location, and implements the store that is a directory. */
@NullMarked
package io.daybook.base.objects;

import org.jspecify.annotations.NullMarked;
