/** The {@code daybook config} commands, and the loading of settings from a file, the environment and {@code --set}. */
@NullMarked
package io.daybook.cli.config;

import org.jspecify.annotations.NullMarked;
