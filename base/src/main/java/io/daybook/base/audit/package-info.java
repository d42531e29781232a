/** The logs of denied requests ({@code AuditLog}) and of deleted data ({@code Deletions}). */
@NullMarked
package io.daybook.base.audit;

import org.jspecify.annotations.NullMarked;
