/** Tutorial 9: a consumer that resumes at its cursor. */
@NullMarked
package io.daybook.tutorials.consumer;

import org.jspecify.annotations.NullMarked;
