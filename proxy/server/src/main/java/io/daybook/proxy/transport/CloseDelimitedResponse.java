package io.daybook.proxy.transport;

import com.linecorp.armeria.server.ServiceRequestContext;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.LastHttpContent;

/**
 * A channel handler that omits chunked encoding from a response of unknown length if the connection will be closed
 * after that response. This supports HTTP/1.0 clients, which cannot decode chunks (RFC 9112, section 6.1). Armeria does
 * not reveal whether a request is HTTP/1.0 or 1.1, but a body that ends when the connection closes is valid in both.
 */
public final class CloseDelimitedResponse extends ChannelOutboundHandlerAdapter {
    private CloseDelimitedResponse() {}

    /**
     * Installs the handler for the response to {@code request}. Must be called on the request's event loop, before the
     * headers are written.
     */
    public static void install(ServiceRequestContext request) {
        Channel channel = request.log().partial().channel();
        if (channel != null && !request.sessionProtocol().isMultiplex()) {
            channel.pipeline().addLast(new CloseDelimitedResponse());
        }
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        if (message instanceof HttpResponse response) {
            if (!response.headers().containsValue(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE, true)) {
                context.pipeline().remove(this);
                context.write(message, promise);
                return;
            }
            response.headers().remove(HttpHeaderNames.TRANSFER_ENCODING);
        }
        if (message instanceof LastHttpContent) {
            // Close immediately. Otherwise Armeria would wait several seconds for the client to close first, while the
            // client waits for the close that marks the end of the body.
            context.write(message, promise.unvoid()).addListener(ChannelFutureListener.CLOSE);
        } else {
            context.write(message, promise);
        }
    }
}
