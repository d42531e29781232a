/**
 * What Apache BookKeeper's own configuration file means to Daybook.
 *
 * <p>{@link io.daybook.cli.stock.StockConfig} turns the text of such a file into settings of ours and notes about the rest; {@code PropertiesText} reads
 * its lines, {@code StockKeys} says why a key has no counterpart, {@code StockAddress} finds the address that BookKeeper would take. Knows no command.
 */
@NullMarked
package io.daybook.cli.stock;

import org.jspecify.annotations.NullMarked;
