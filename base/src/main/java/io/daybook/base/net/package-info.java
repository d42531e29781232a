/** Reservations of local ports, and checks of the networking library that the application provides. */
@NullMarked
package io.daybook.base.net;

import org.jspecify.annotations.NullMarked;
