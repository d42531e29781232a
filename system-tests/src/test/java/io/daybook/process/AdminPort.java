package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;

/** An HTTP client for a bookie's admin port. {@code data} is the bookie's data directory, which has the admin token. */
record AdminPort(HttpClient http, String address, Path data) {

    AdminPort(String address, Path data) {
        this(HttpClient.newHttpClient(), address, data);
    }

    /** Sends an admin command, such as {@code gc}, and asserts that it succeeds. */
    void sendCommand(String command) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + address + "/api/v1/bookie/" + command))
                .header(
                        "Authorization",
                        "Bearer "
                                + Files.readString(data.resolve("admin-token")).strip())
                .PUT(BodyPublishers.noBody())
                .build();
        var response = http.send(request, BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    }

    /**
     * Returns the sum of the metric series whose name and labels match the pattern {@code series}. Fails if none does.
     */
    double metric(String series) throws IOException, InterruptedException {
        HttpRequest metrics = HttpRequest.newBuilder(URI.create("http://" + address + "/metrics"))
                .build();
        String page = http.send(metrics, BodyHandlers.ofString()).body();
        return Pattern.compile("(?m)^" + series + " (\\S+)$")
                .matcher(page)
                .results()
                .mapToDouble(found -> Double.parseDouble(found.group(1)))
                .reduce(Double::sum)
                .orElseThrow(() -> new AssertionError("no %s among%n%s".formatted(series, page)));
    }
}
