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
 * Sends a response of unknown length without chunked encoding if it is the last one of its connection. An HTTP/1.0
 * client cannot decode chunks (RFC 9112, section 6.1). Armeria does not reveal a request's minor version, but a body
 * that ends with the connection is valid in both.
 */
public final class CloseDelimitedResponse extends ChannelOutboundHandlerAdapter {
    private CloseDelimitedResponse() {}

    /** Applies to the response to this request. Only from its event loop, before the headers are written. */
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
            // Armeria would wait some seconds for the client to close first, while the client waits for the end.
            context.write(message, promise.unvoid()).addListener(ChannelFutureListener.CLOSE);
        } else {
            context.write(message, promise);
        }
    }
}
