/**
 * Reconciles restored streams with the ledgers on the bookies. {@code ChainPlan} decides, and the other classes collect its input and apply its result. Each operation is confined to one loop.
 */
@NullMarked
package io.daybook.backup.reconcile;

import org.jspecify.annotations.NullMarked;
