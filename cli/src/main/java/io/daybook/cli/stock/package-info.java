/**
 * Translates Apache BookKeeper ("stock") configuration files into Daybook settings.
 *
 * <p>Start at {@link io.daybook.cli.stock.StockConfig}. {@code PropertiesText} parses the file, {@code StockKeys} lists
 * the keys that have no equivalent, and {@code StockAddress} chooses the addresses that BookKeeper would use.
 */
@NullMarked
package io.daybook.cli.stock;

import org.jspecify.annotations.NullMarked;
