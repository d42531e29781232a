package io.daybook.base;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a type or member that is public for technical reasons and that applications should not use. On a type, the
 * annotation also applies to its nested types.
 *
 * <p>Some annotated types are <em>frozen</em>: earlier releases exposed them, so the members that they had in those
 * releases keep working. Anything else that is annotated, including members that were added to a frozen type later, may
 * change or be removed in any release.
 *
 * <p>A type without this annotation is not necessarily API. The API is defined in docs/reference/compatibility.md.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.CONSTRUCTOR, ElementType.METHOD, ElementType.FIELD})
public @interface Internal {}
