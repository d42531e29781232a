package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpResponseWriter;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.HttpService;
import io.daybook.admin.AdminServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.logging.LogType;
import org.openqa.selenium.support.ui.ExpectedConditions;
import org.openqa.selenium.support.ui.WebDriverWait;

/** Tests the console's pages in a real browser, against a running cluster. */
@Tag("external")
@Timeout(value = 3, unit = TimeUnit.MINUTES)
class ConsoleTest {
    private static final String EVIL = "<img src=x onerror=document.title='owned'>";
    private static final List<String> PAGES = List.of("Overview", "Bookies", "Ledgers", "Repair", "Operations");

    @TempDir
    static Path directory;

    private static DaybookProcess dev;
    private static ChromeDriver browser;
    private static WebDriverWait browserWait;
    // The URL of a bookie's console.
    private static String console;
    private static AdminServer withStreams;

    @BeforeAll
    static void start() throws Exception {
        browser = Browsers.chromium(directory.resolve("browser"));
        dev = DaybookProcess.start(
                directory.resolve("dev.log"),
                Map.of("XDG_RUNTIME_DIR", directory.toString()),
                DaybookProcess.devOnFreePorts(
                        "--data", directory.resolve("data").toString()));
        Matcher proxy = Pattern.compile("http=(\\S+)").matcher(dev.awaitReady());
        assertThat(proxy.find()).isTrue();
        append(proxy.group(1), EVIL, "<b>bold</b>");
        Matcher admin = Pattern.compile("\"admin\":\\[\"([^\"]+)")
                .matcher(Files.readString(directory.resolve("data").resolve("endpoints.json")));
        assertThat(admin.find()).isTrue();
        console = "http://" + admin.group(1) + "/console/";
        withStreams = AdminServer.builder()
                .serviceUnder("/v1/", forwardTo(proxy.group(1)))
                .serviceUnder("/api/v2/", forwardTo(admin.group(1)))
                .open();
        browserWait = new WebDriverWait(browser, Duration.ofSeconds(20), Duration.ofMillis(20));
    }

    @AfterAll
    static void stop() throws Exception {
        if (browser != null) {
            browser.quit();
        }
        if (dev != null) {
            withStreams.close();
            dev.close();
        }
    }

    /** Returns a service that forwards GET requests to the server at {@code address}. */
    private static HttpService forwardTo(String address) {
        WebClient server = WebClient.of("http://" + address);
        return (context, request) -> server.execute(RequestHeaders.builder(HttpMethod.GET, request.path())
                .add("accept", request.headers().get("accept", "*/*"))
                .build());
    }

    @Test
    void everyPageIsReadableInBothThemesAndOnPhone() throws IOException {
        for (String scheme : List.of("light", "dark")) {
            browser.executeCdpCommand(
                    "Emulation.setEmulatedMedia",
                    Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
            for (int width : List.of(1280, 400)) {
                browser.executeCdpCommand(
                        "Emulation.setDeviceMetricsOverride",
                        Map.of("width", width, "height", 800, "deviceScaleFactor", 1, "mobile", false));
                browser.get(console);
                for (String page : PAGES) {
                    open(page);

                    assertThat(list(script("contrast.js")))
                            .as("contrast on %s, %s", page, scheme)
                            .isEmpty();
                    assertThat(browser.executeScript("return document.documentElement.scrollWidth <= innerWidth"))
                            .as("%s fits into %d pixels", page, width)
                            .isEqualTo(true);
                }
            }
        }
        assertThat(errors()).isEmpty();
    }

    @Test
    void everyControlIsReachableByKeyboardWithAVisibleFocus() {
        browser.get(console);
        browserWait.until(ExpectedConditions.presenceOfElementLocated(By.className("syncs")));
        for (String page : PAGES) {
            open(page);
            long controls = (long)
                    browser.executeScript(
                            "return document.querySelectorAll('a[href], button:enabled, input, summary, [tabindex=\"0\"]').length");
            Set<Object> reached = new LinkedHashSet<>();
            for (int i = 0; i <= controls; i++) {
                // One of these key presses moves the focus to the browser's own controls.
                browser.switchTo().activeElement().sendKeys(Keys.TAB);
                reached.add(browser.executeScript("const on = document.activeElement, style = getComputedStyle(on);"
                        + "return on === document.body ? 'browser'"
                        + " : style.outlineStyle === 'solid' && parseFloat(style.outlineWidth) >= 2 ? on : null"));
            }

            assertThat(reached).as(page).doesNotContainNull().hasSize((int) controls + 1);
        }
    }

    @Test
    void htmlInNamesAndRecordsIsShownAsText() throws IOException {
        browser.get("http://" + withStreams.address() + "/console/#/streams");

        browserWait
                .until(ExpectedConditions.elementToBeClickable(By.linkText(EVIL)))
                .click();

        browserWait.until(ExpectedConditions.textToBe(By.tagName("h1"), "Stream " + EVIL));
        browserWait.until(ExpectedConditions.textToBe(By.cssSelector(".tail .value"), "<b>bold</b>"));
        assertThat(browser.findElements(By.cssSelector("img, .value b"))).isEmpty();
        assertThat(browser.getTitle()).endsWith("– Daybook");
        assertThat(errors()).isEmpty();
    }

    @Test
    void reconnectsWhenTheServerStopsSendingEvents() {
        HttpResponseWriter events = HttpResponse.streaming();
        events.write(ResponseHeaders.of(HttpStatus.OK, HttpHeaderNames.CONTENT_TYPE, MediaType.EVENT_STREAM));
        events.write(HttpData.ofUtf8("event: repair\ndata: {\"current\":false}\n\n"));
        AtomicInteger asked = new AtomicInteger();
        try (AdminServer silent = AdminServer.builder()
                .serviceUnder(
                        "/api/v2/events",
                        (context, request) -> asked.getAndIncrement() == 0 ? events : HttpResponse.streaming())
                .open()) {
            browser.get("http://" + silent.address() + "/console/#/repair");

            browserWait.until(
                    ExpectedConditions.textToBe(By.className("connection"), "Connection lost. Reconnecting…"));
            browserWait.until(page -> asked.get() > 1);
            browser.get("about:blank");
        }
    }

    @Test
    void theLiveTailResumesAfterAProxyFailure() {
        AtomicInteger asked = new AtomicInteger();
        String record = "data: {\"offset\":%d,\"timestamp\":0,\"value\":\"\",\"text\":\"record %d\"}\n\n";
        try (AdminServer failing = AdminServer.builder()
                .serviceUnder("/api/v2/", (context, request) -> HttpResponse.streaming())
                .serviceUnder("/v1/streams/", (context, request) -> {
                    if (!context.path().endsWith("/records")) {
                        // The stream is truncated to offset 7 after the first request for records.
                        int head = asked.get() == 0 ? 0 : 7;
                        return HttpResponse.of(
                                HttpStatus.OK,
                                MediaType.JSON,
                                "{\"head\":%d,\"tail\":8,\"created\":0,\"sealed\":false}".formatted(head));
                    }
                    int time = asked.getAndIncrement();
                    return HttpResponse.of(
                            HttpStatus.OK,
                            MediaType.EVENT_STREAM,
                            time == 0
                                    ? record.formatted(3, 3) + "event: error\ndata: {\"detail\":\"the proxy ends\"}\n\n"
                                    : "7".equals(context.queryParam("from"))
                                            ? record.formatted(7, 7) + "event: end\ndata: {}\n\n"
                                            : "event: error\ndata: {\"detail\":\"the records were truncated\"}\n\n");
                })
                .open()) {
            browser.get("http://" + failing.address() + "/console/#/streams/orders");

            browserWait.until(ExpectedConditions.textToBe(By.cssSelector(".tail .value"), "record 7"));
            assertThat(browser.findElements(By.cssSelector(".tail .value"))).hasSize(2);
            browser.get("about:blank");
        }
    }

    private static void open(String page) {
        browser.findElement(By.linkText(page)).click();
        browserWait.until(ExpectedConditions.attributeToBe(By.linkText(page), "aria-current", "page"));
        browserWait.until(ExpectedConditions.numberOfElementsToBeMoreThan(By.cssSelector("main h1"), 0));
        browserWait.until(ExpectedConditions.invisibilityOfElementWithText(By.cssSelector(".nothing"), "Loading…"));
    }

    // ---- helpers

    private static List<?> list(Object found) {
        return (List<?>) Objects.requireNonNull(found);
    }

    private static Object script(String name) throws IOException {
        try (InputStream file = ConsoleTest.class.getResourceAsStream("/console/" + name)) {
            return browser.executeScript(new String(file.readAllBytes(), StandardCharsets.UTF_8));
        }
    }

    private static List<String> errors() {
        return browser.manage().logs().get(LogType.BROWSER).getAll().stream()
                .map(LogEntry::getMessage)
                .toList();
    }

    private static void append(String proxy, String stream, String record) throws IOException, InterruptedException {
        URI records = URI.create("http://" + proxy + "/v1/streams/"
                + URLEncoder.encode(stream, StandardCharsets.UTF_8).replace("+", "%20"));
        HttpClient client = HttpClient.newHttpClient();
        HttpRequest create = HttpRequest.newBuilder(records)
                .PUT(HttpRequest.BodyPublishers.noBody())
                .build();
        assertThat(client.send(create, BodyHandlers.discarding()).statusCode()).isEqualTo(201);
        HttpRequest append = HttpRequest.newBuilder(URI.create(records + "/records"))
                .header("Content-Type", "text/plain")
                .POST(HttpRequest.BodyPublishers.ofString(record))
                .build();
        assertThat(client.send(append, BodyHandlers.discarding()).statusCode()).isEqualTo(200);
    }
}
