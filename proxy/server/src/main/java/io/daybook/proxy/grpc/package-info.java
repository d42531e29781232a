/** The services of {@code daybook.proto}: {@link io.daybook.proxy.grpc.DataService} for records, {@link io.daybook.proxy.grpc.AdminService} for streams. */
@NullMarked
package io.daybook.proxy.grpc;

import org.jspecify.annotations.NullMarked;
