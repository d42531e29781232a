package io.daybook.proxy.client;

import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.internal.logging.InternalLogger;
import io.netty.util.internal.logging.InternalLoggerFactory;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.regex.Pattern;

/**
 * Removes bearer tokens from the frames that gRPC's transport logs at DEBUG. gRPC has no option for that, so this class
 * wraps Netty's logger factory, and changes only the logger of that transport.
 */
final class FrameLogRedaction extends InternalLoggerFactory {
    // Derived from a class, so that it is also right in the shaded client.
    private static final String TRANSPORT_LOGGER = NettyChannelBuilder.class.getPackageName() + ".NettyClientHandler";

    private static final Pattern TOKEN = Pattern.compile("(?i)(authorization: Bearer ).*");

    private final InternalLoggerFactory delegate;

    private FrameLogRedaction(InternalLoggerFactory delegate) {
        this.delegate = delegate;
    }

    /** Installs the wrapper, unless it is in place. An application can replace the factory at any time. */
    static synchronized void install() {
        InternalLoggerFactory current = InternalLoggerFactory.getDefaultFactory();
        if (!(current instanceof FrameLogRedaction)) {
            InternalLoggerFactory.setDefaultFactory(new FrameLogRedaction(current));
        }
    }

    @Override
    protected InternalLogger newInstance(String name) {
        InternalLogger logger = newLogger(name);
        return !name.equals(TRANSPORT_LOGGER)
                ? logger
                : (InternalLogger) Proxy.newProxyInstance(
                        InternalLogger.class.getClassLoader(),
                        new Class<?>[] {InternalLogger.class},
                        (proxy, method, arguments) ->
                                method.invoke(logger, arguments == null ? null : redact(arguments)));
    }

    /** Calls the wrapped factory, whose method Netty declares as protected. Netty's own factories make it public. */
    private InternalLogger newLogger(String name) {
        try {
            return (InternalLogger) factoryMethod().invoke(delegate, name);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot create the logger %s with %s".formatted(name, delegate), e);
        }
    }

    private Method factoryMethod() throws NoSuchMethodException {
        boolean accessible = Modifier.isPublic(delegate.getClass().getModifiers());
        for (Method method : delegate.getClass().getMethods()) {
            if (accessible && method.getName().equals("newInstance") && method.getParameterCount() == 1) {
                return method;
            }
        }
        Method declared = InternalLoggerFactory.class.getDeclaredMethod("newInstance", String.class);
        declared.setAccessible(true);
        return declared;
    }

    private static Object[] redact(Object[] arguments) {
        Object[] redacted = new Object[arguments.length];
        for (int i = 0; i < arguments.length; i++) {
            Object argument = arguments[i];
            redacted[i] = argument instanceof Http2Headers headers
                    ? TOKEN.matcher(headers.toString()).replaceAll("$1<redacted>]")
                    : argument instanceof Object[] nested ? redact(nested) : argument;
        }
        return redacted;
    }
}
