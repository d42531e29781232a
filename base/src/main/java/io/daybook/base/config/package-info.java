/**
 * Configuration parsing. Each component reads its settings from a {@link io.daybook.base.config.ConfigSection} into an
 * immutable record. Problems are collected, and reported together as {@link io.daybook.base.config.ConfigProblems}.
 *
 * <p>{@link io.daybook.base.config.ConfigTree} merges the file, the environment and the flags.
 * {@link io.daybook.base.config.DataSize} and {@link io.daybook.base.config.Durations} parse values with units. This
 * package does not parse files: the command-line program fills the tree from YAML.
 */
@NullMarked
package io.daybook.base.config;

import org.jspecify.annotations.NullMarked;
