package io.daybook.proxy.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.RequestHeadersBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.base.seam.HostPort;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OriginFilterTest {
    @ParameterizedTest
    @CsvSource(textBlock = """
            # bind,    allowed host, allowed origin,      Host,               Origin,                    status
            127.0.0.1, ,             ,                    127.0.0.1:3180,     ,                          200
            127.0.0.1, ,             ,                    LOCALHOST:3180,     ,                          200
            127.0.0.1, ,             ,                    [::1],              ,                          200
            127.0.0.1, ,             ,                    localhost:3180,     http://localhost:3180,     200
            127.0.0.1, ,             ,                    localhost:3180,     http://localhost:5173,     403
            127.0.0.1, ,             ,                    localhost:3180,     http://pages.example,      403
            127.0.0.1, ,             ,                    localhost:3180,     null,                      403
            127.0.0.1, ,             ,                    pages.example,      ,                          403
            127.0.0.1, ,             ,                    pages.example:3180, http://pages.example:3180, 403
            10.0.0.7,  ,             ,                    logs.example:3180,  ,                          200
            10.0.0.7,  ,             ,                    logs.example:3180,  http://pages.example,      403
            10.0.0.7,  logs.example, ,                    pages.example,      ,                          403
            10.0.0.7,  logs.example, ,                    10.0.0.7:3180,      ,                          200
            127.0.0.1, logs.example, ,                    logs.example:8443,  https://logs.example:8443, 200
            127.0.0.1, logs.example, ,                    localhost,          ,                          200
            127.0.0.1, logs.example, ,                    a.logs.example,     ,                          403
            127.0.0.1, *,            ,                    pages.example,      ,                          200
            127.0.0.1, ,             https://app.example, localhost,          https://app.example,       200
            127.0.0.1, ,             https://app.example, localhost,          http://app.example,        403
            127.0.0.1, ,             https://app.example, localhost,          https://app.example.org,   403
            127.0.0.1, ,             https://app.example, app.example,        https://app.example,       403
            127.0.0.1, ,             *,                   localhost,          https://app.example,       200
            """)
    void checksHostAndOrigin(String bind, String hosts, String origins, String host, String origin, int status)
            throws Exception {
        ProxyConfig config = ProxyConfig.builder()
                .bind(new HostPort(bind, 3180))
                .advertised(bind)
                .origins(new OriginConfig(
                        hosts == null ? List.of() : List.of(hosts), origins == null ? List.of() : List.of(origins)))
                .build();
        RequestHeadersBuilder headers =
                RequestHeaders.builder(HttpMethod.POST, "/").authority(host);
        if (origin != null) {
            headers.add("origin", origin);
        }
        HttpRequest request = HttpRequest.of(headers.build());

        HttpResponse response = ProxyServer.originFilter(config)
                .serve((context, passed) -> HttpResponse.of(200), ServiceRequestContext.of(request), request);

        assertThat(response.aggregate().join().status().code()).isEqualTo(status);
    }
}
