package io.daybook.cli.group;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.linecorp.armeria.client.BlockingWebClient;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpHeaders;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.RequestHeaders;
import io.daybook.proxy.server.ProxyProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Sends the console's requests about topics to the admin port of a proxy. */
record ConsoleClient(ProxyProcess proxy, HttpHeaders headers) {
    private static final ObjectMapper JSON = new ObjectMapper();

    static ConsoleClient withToken(ProxyProcess proxy, Path adminDirectory) throws IOException {
        String token = Files.readString(adminDirectory.resolve("admin-token")).strip();
        return new ConsoleClient(proxy, HttpHeaders.of("authorization", "Bearer " + token));
    }

    /**
     * Sends a request, checks its status, and returns the response.
     *
     * @param request the method and the path below {@code /api/v2/topics/}
     * @param body JSON with single quotes
     */
    JsonNode send(int status, String request, String body) throws IOException {
        String[] words = request.split(" ", -1);
        AggregatedHttpResponse response = BlockingWebClient.of("http://" + proxy.adminAddress())
                .execute(
                        RequestHeaders.builder(HttpMethod.valueOf(words[0]), "/api/v2/topics/" + words[1])
                                .add(headers)
                                .build(),
                        body.replace('\'', '"'));
        assertThat(response.status().code()).as(response.contentUtf8()).isEqualTo(status);
        return JSON.readTree(response.contentUtf8());
    }

    void assertRefused(int status, String request, String body, String message) throws IOException {
        assertThat(send(status, request, body).path("detail").asText()).contains(message);
    }
}
