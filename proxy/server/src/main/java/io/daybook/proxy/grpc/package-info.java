/**
 * The gRPC adapter: translates the services of {@code daybook.proto} to {@link io.daybook.proxy.service.StreamService}.
 * {@link io.daybook.proxy.grpc.GrpcApi} adds them to a server.
 */
@NullMarked
package io.daybook.proxy.grpc;

import org.jspecify.annotations.NullMarked;
