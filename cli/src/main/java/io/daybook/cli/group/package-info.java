/** The {@code daybook group} commands, which show Kafka consumer groups and their lag. */
@NullMarked
package io.daybook.cli.group;

import org.jspecify.annotations.NullMarked;
