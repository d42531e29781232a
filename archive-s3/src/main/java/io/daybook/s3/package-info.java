/** The object store for {@code s3://} locations. {@link io.daybook.s3.S3Provider} offers it as a service. */
@NullMarked
package io.daybook.s3;

import org.jspecify.annotations.NullMarked;
