package io.daybook.s3;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** An HTTP proxy that opens tunnels with {@code CONNECT}. The user and the password may be empty. */
record WebProxy(String host, int port, String user, String password) {
    private static final int DEFAULT_PORT = 80;
    private static final Pattern URL = Pattern.compile(
            "(?i)(?:http://|(?!.*://))(?:([^:]*)(?::(.*))?@)?(\\[[0-9a-f:.]+]|[\\w.-]+)(?::(\\d{1,5}))?(?:/[^@]*)?");

    /** Parses {@code [http://][USER:PASSWORD@]HOST[:PORT]} without decoding it. Returns null for any other text. */
    static @Nullable WebProxy parse(String text) {
        Matcher url = URL.matcher(text);
        if (!url.matches()) {
            return null;
        }
        int port = url.group(4) == null ? DEFAULT_PORT : Integer.parseInt(url.group(4));
        return port > 0xffff
                ? null
                : new WebProxy(
                        url.group(3),
                        port,
                        Objects.requireNonNullElse(url.group(1), ""),
                        Objects.requireNonNullElse(url.group(2), ""));
    }

    /** Decodes the percent-encoding of the user and the password. */
    WebProxy decoded() {
        return new WebProxy(host, port, decode(user), decode(password));
    }

    /** Returns the address, without the credentials. */
    @Override
    public String toString() {
        return host + ":" + port;
    }

    private static String decode(String text) {
        // Unlike in a form, a plus sign and a percent sign that starts no escape stand for themselves.
        return URLDecoder.decode(
                text.replaceAll("%(?!\\p{XDigit}{2})", "%25").replace("+", "%2B"), StandardCharsets.UTF_8);
    }
}
