/**
 * The command {@code daybook cluster prepare}, which writes the files of a secure cluster. {@link
 * io.daybook.cli.prepare.ClusterPlan} lists the hosts, and {@link io.daybook.cli.prepare.ClusterFiles} fills in the
 * templates that are this package's resources. See docs/operate/production.md.
 */
@NullMarked
package io.daybook.cli.prepare;

import org.jspecify.annotations.NullMarked;
