package io.daybook.s3;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Computes routes, without connecting. */
final class WebProxySettingsTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "https; OTHER=x; direct",
                "https; HTTPS_PROXY=http://s:1; s:1 direct",
                "http; HTTPS_PROXY=http://s:1; direct",
                "https; HTTP_PROXY=http://p:1/; p:1",
                "https; HTTP_PROXY=http://p:1 HTTPS_PROXY=http://p:1; p:1",
                "https; HTTP_PROXY=http://p:1 HTTPS_PROXY=http://s:1; s:1 p:1",
                "https; https_proxy=lower HTTPS_PROXY=upper; lower:80 direct",
                "http; http_proxy= HTTP_PROXY=http://p:1; direct",
                "http; http_proxy=[fd00::1]:1; [fd00::1]:1 direct",
                "http; http_proxy=https://p:1; p:1",
                "https; HTTPS_PROXY=socks5://s:1 HTTP_PROXY=http://p:1; p:1",
                "https; https.proxyHost=j HTTP_PROXY=http://p:1 NO_PROXY=store.test; direct",
                "https; HTTPS_PROXY=socks5://s:1; direct",
                "https; HTTPS_PROXY=http://s:1 no_proxy=.test; direct",
                "https; HTTPS_PROXY=http://s:1 http.nonProxyHosts=a|*.test; direct",
                "https; http.proxyHost=j http.proxyPort=2 HTTPS_PROXY=http://s:1 NO_PROXY=*; j:2",
                "https; https.proxyHost=j; j:443 direct",
                "http; HTTP_PROXY=http://p:1 http.nonProxyHosts=a; p:1 direct"
            })
    void prefersTheConventionalRouteToThatOfTheSdk(String scheme, String settings, String expected) {
        assertThat(routes(scheme + "://store.test", settings).stream()
                        .map(route ->
                                route.proxy() == null ? "direct" : route.proxy().toString())
                        .collect(Collectors.joining(" ")))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "*, s3.corp.test, true",
        "corp.test, s3.corp.test, true",
        ".CORP.test, s3.corp.test, true",
        ".corp.test, corp.test, true",
        "*.corp.test, s3.corp.test, true",
        "corp.test, s3.mycorp.test, false",
        "corp.test, corp.test.other.test, false",
        "corp.test:443, s3.corp.test, true",
        "corp.test:9000, s3.corp.test, false",
        "10.0.0.0/8, 10.200.0.1, true",
        "10.0.0.0/9, 10.200.0.1, false",
        "10.0.0.0/8, s3.corp.test, false",
        "0.0.0.0/0, 200.0.0.1, true",
        "10.0.0.1/33, 10.0.0.1, false",
        "10.*, 10.0.0.1, true",
        "10.0.0.1:9000, 10.0.0.1:9000, true",
        "0.0.1, 10.0.0.1, false",
        "fd00::/8, [fd12::1], true",
        "fd00::/8, 10.0.0.1, false",
        "fd00:0::1, [fd00::1], true",
        "[fd00::1]:443, [fd00::1], true",
        "(, s3.corp.test, false",
        "'', localhost, true",
        "'', 127.0.0.1, true",
        "'', [::1], true"
    })
    void excludesDomainsAddressesAndRanges(String entry, String host, boolean excluded) {
        assertThat(NoProxyList.parse("first.test, " + entry).contains(URI.create("https://" + host)))
                .isEqualTo(excluded);
    }

    @Test
    void decodesThePasswordButNeverShowsIt() {
        List<S3Route> routes = routes("http://store.test", "HTTP_PROXY=http://a%40b:hunter2+%2F%@p:1");

        assertThat(routes)
                .extracting(S3Route::proxy)
                .containsExactly(
                        new WebProxy("p", 1, "a@b", "hunter2+/%"), new WebProxy("p", 1, "a%40b", "hunter2+%2F%"));
        assertThat(routes.toString()).doesNotContain("hunter2");
        assertThat(routes("https://store.test", "HTTPS_PROXY=socks5://a:hunter2@p:1"))
                .hasToString("[directly (HTTPS_PROXY does not have the form http://HOST:PORT)]");
    }

    /** A name with a dot is a system property. */
    private static List<S3Route> routes(String url, String settings) {
        Map<String, String> environment = new HashMap<>();
        Properties properties = new Properties();
        for (String setting : settings.split(" ", -1)) {
            String[] pair = setting.split("=", 2);
            if (pair[0].contains(".")) {
                properties.setProperty(pair[0], pair[1]);
            } else {
                environment.put(pair[0], pair[1]);
            }
        }
        return new WebProxySettings(environment, properties).routes(URI.create(url));
    }
}
