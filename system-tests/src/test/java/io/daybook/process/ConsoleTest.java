package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.client.BlockingWebClient;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.AggregatedHttpResponse;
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
import io.daybook.admin.AdminJson;
import io.daybook.admin.AdminServer;
import io.daybook.admin.Problem;
import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Awaiting;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.namespace.Daybook;
import io.daybook.proxy.access.AccessConfig;
import io.daybook.proxy.server.AdminSettings;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.stream.StreamConfig;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.StaleElementReferenceException;
import org.openqa.selenium.TimeoutException;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.WindowType;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.interactions.Actions;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.logging.LogType;
import org.openqa.selenium.support.ui.ExpectedConditions;
import org.openqa.selenium.support.ui.WebDriverWait;

/** Tests the console's pages in a real browser, against a running cluster. */
@Tag("interop")
@Timeout(value = 3, unit = TimeUnit.MINUTES)
class ConsoleTest {
    private static final String EVIL = "<img src=x onerror=document.title='owned'>";
    private static final String VALUES = ".record .value";
    private static final String STREAM_NAMES = "main tbody .name";

    /** The path of every page, each with an element that appears when the page is complete. */
    private static final List<Page> PAGES = List.of(
            new Page("streams", STREAM_NAMES),
            new Page("streams/orders/records/0", ".record"),
            new Page("streams/orders/consumers", ".row-actions"),
            new Page("streams/orders/charts", "figure:last-child canvas"),
            new Page("streams/orders/segments", "table[aria-label=Segments]"),
            new Page("streams/orders/settings", "table[aria-label=Settings]"),
            new Page("topics/sales/records", ".record"),
            new Page("topics/sales/partitions", "table[aria-label=Partitions]"),
            new Page("topics/sales/consumers", "table[aria-label=Consumers]"),
            new Page("topics/sales/consumers/shipping", "table[aria-label=Offsets]"),
            new Page("topics/sales/settings", "table[aria-label=Settings]"),
            new Page("consumers", "table[aria-label=Consumers]"),
            new Page("overview", "figure:last-child canvas"),
            new Page("nodes", "table[aria-label=Proxies]"),
            new Page("bookies", ".syncs"),
            new Page("ledgers", "table[aria-label=Ledgers] .name"),
            new Page("repair", ".figures"),
            new Page("operations", ".nothing"));

    private record Page(String path, String complete) {}

    @TempDir
    static Path directory;

    private static DaybookProcess dev;
    private static ChromeDriver browser;
    private static WebDriverWait browserWait;
    private static BlockingWebClient streams;
    private static Admin kafka;
    private static String proxy;
    private static String endpoints;
    // The URL that the dev command prints, and the admin token of that proxy.
    private static String console;
    private static String token;

    @BeforeAll
    static void start() throws Exception {
        browser = Browsers.chromium(directory.resolve("browser"));
        browser.executeCdpCommand("Emulation.setTimezoneOverride", Map.of("timezoneId", "Asia/Kolkata"));
        browserWait = new WebDriverWait(browser, Duration.ofSeconds(40), Duration.ofMillis(50));
        browserWait.ignoring(StaleElementReferenceException.class);
        Path log = directory.resolve("dev.log");
        Path data = directory.resolve("data");
        dev = DaybookProcess.start(
                log,
                Map.of("XDG_RUNTIME_DIR", directory.toString()),
                DaybookProcess.devOnFreePorts("--data", data.toString()));
        String ready = dev.awaitReady();
        kafka = Admin.create(Map.<String, Object>of("bootstrap.servers", find("kafka=(\\S+)", ready)));
        streams = BlockingWebClient.of("http://" + find("http=(\\S+)", ready) + "/v1/streams");
        proxy = "daybook://" + find("http=(\\S+)", ready);
        Awaiting.until("dev prints the console", () -> Files.readString(log).contains("the console is at"));
        console = find("the console is at (\\S+)", Files.readString(log));
        token = Files.readString(Path.of(find("admin token: (.+)\\)", Files.readString(log))))
                .strip();
        endpoints = Files.readString(data.resolve("endpoints.json"));

        send(HttpMethod.PUT, "orders", "", Map.of("retentionAge", "7d"));
        append("orders", IntStream.range(0, 120).mapToObj(i -> "order " + i).toArray(String[]::new));
        send(HttpMethod.PUT, "orders", "/cursors/billing", Map.of("offset", 100));

        createTopic("sales", 12);
        for (int batch = 0; batch < 6; batch++) {
            append(List.of("sales/10", "sales", "sales/2").get(batch % 3), sales(batch * 20, batch * 20 + 19));
            // Records of the same millisecond would be ordered by partition.
            Instant later = Instant.now().plusMillis(2);
            Awaiting.until("the clock advances", () -> Instant.now().isAfter(later));
        }
        send(HttpMethod.PUT, "sales/12", "", Map.of());
        kafka.alterConsumerGroupOffsets(
                        "shipping",
                        Map.of(
                                new TopicPartition("sales", 2), new OffsetAndMetadata(10),
                                new TopicPartition("sales", 10), new OffsetAndMetadata(35)))
                .all()
                .get();
    }

    @AfterAll
    static void stop() throws Exception {
        if (browser != null) {
            browser.quit();
        }
        if (kafka != null) {
            kafka.close();
        }
        if (dev != null) {
            dev.close();
        }
    }

    /** Gives each test a tab without a token, and a log without the errors that earlier tests have provoked. */
    @BeforeEach
    void resetBrowser() {
        resize(1280);
        browser.get(console + "livez");
        browser.executeScript("sessionStorage.clear()");
        errors();
    }

    // ---- all pages

    @Test
    void showsEveryPageReadablyInBothThemesAndOnAPhone() throws IOException {
        for (Page page : PAGES) {
            open(page);
            if (page.complete().equals(".record")) {
                await(".expand").click();
                await(".details pre");
            }
            for (String scheme : List.of("light", "dark")) {
                browser.executeCdpCommand(
                        "Emulation.setEmulatedMedia",
                        Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
                for (int width : List.of(400, 1280)) {
                    resize(width);

                    assertThat(list(script("contrast.js")))
                            .as("contrast on %s, %s", page.path(), scheme)
                            .isEmpty();
                    assertThat(browser.executeScript("return document.documentElement.scrollWidth <= innerWidth"))
                            .as("%s fits into %d pixels", page.path(), width)
                            .isEqualTo(true);
                }
            }
        }
        assertThat(errors()).isEmpty();
    }

    @Test
    void reachesEveryControlByKeyboardWithAVisibleFocus() {
        for (Page page : PAGES) {
            open(page);
            // The time input is removed, because the browser gives it several tab stops. Redraws would restore it.
            browser.executeAsyncScript("const done = arguments[0]; requestAnimationFrame(() => setTimeout(done));"
                    + "window.requestAnimationFrame = () => 1");
            browser.executeScript("document.querySelector('[type=datetime-local]')?.closest('form').remove()");
            long controls = (long)
                    browser.executeScript(
                            "return document.querySelectorAll('a[href], button:enabled, input, summary, [tabindex=\"0\"]').length");
            browser.executeScript("window.reached = new Set(); addEventListener('keyup', () => {"
                    + "const on = document.activeElement, style = getComputedStyle(on);"
                    + "if (style.outlineStyle === 'solid' && parseFloat(style.outlineWidth) >= 2) reached.add(on); })");

            // One of these key presses moves the focus to the browser's own controls.
            new Actions(browser)
                    .sendKeys(Keys.TAB.toString().repeat((int) controls + 1))
                    .perform();

            assertThat(browser.executeScript("return reached.size"))
                    .as(page.path())
                    .isEqualTo(controls);
            browser.get("about:blank");
        }
    }

    @Test
    void showsMarkupInNamesKeysHeadersAndValuesAsText() {
        String json = "{\"%s\":\"%s\"}".formatted(EVIL, EVIL);
        send(HttpMethod.PUT, EVIL, "", Map.of());
        appendRecords(EVIL, List.of(Map.of("text", json, "key", EVIL, "headers", Map.of(EVIL, EVIL))));
        send(HttpMethod.PUT, EVIL, "/cursors/" + encode(EVIL), Map.of("offset", 0));

        open("streams");
        click(By.linkText(EVIL));
        awaitTexts("h1", EVIL);
        awaitTexts(".record .key, " + VALUES, EVIL, json);
        await(".expand").click();
        awaitTexts(".headers code", EVIL, EVIL);
        awaitTexts(".json-key, .json-string", '"' + EVIL + '"', '"' + EVIL + '"');
        assertNoMarkup();
        clickButton("Text");
        awaitTexts(".details pre", json);
        assertNoMarkup();

        click(By.cssSelector(".tabs a[href$=consumers]"));
        clickButton("Delete");
        awaitTexts("dialog h2", "Delete consumer " + EVIL);
        assertNoMarkup();
        clickButton("Cancel");
        for (String page : List.of("consumers", "ledgers")) {
            open(page);
            browserWait.until(ExpectedConditions.presenceOfElementLocated(By.linkText(EVIL)));
            assertNoMarkup();
        }
        assertThat(errors()).isEmpty();
    }

    private static void assertNoMarkup() {
        assertThat(browser.findElements(By.tagName("img"))).isEmpty();
        assertThat(browser.getTitle()).endsWith("– Daybook");
    }

    @Test
    void refusesToParseHtml() {
        open("streams");

        assertThat(browser.executeScript("try { document.body.innerHTML = '<b>'; } catch (e) { return e.message; }"))
                .asString()
                .contains("TrustedHTML");
    }

    @Test
    void worksInMoreTabsThanTheBrowserHasConnections() {
        String first = browser.getWindowHandle();
        try {
            for (int i = 0; i < 7; i++) {
                browser.switchTo().newWindow(WindowType.TAB);
                open("streams");
                await(STREAM_NAMES);
            }
        } finally {
            browser.getWindowHandles().stream()
                    .filter(tab -> !tab.equals(first))
                    .forEach(tab -> browser.switchTo().window(tab).close());
            browser.switchTo().window(first);
        }
    }

    // ---- streams

    @Test
    void opensOnStreamsWithTheirRetentionAndLag() {
        browser.get(console);

        awaitTexts("h1", "Streams");
        awaitTexts(
                "tr[data-key=orders] td:is([data-title=Records], [data-title=Retention], :last-child)",
                "120",
                "7 d",
                "20");
        assertThat(texts("tr[data-key=orders] td[data-title=Size]").get(0)).matches("[1-9].* (B|KiB)");
    }

    @Test
    void filtersSortsAndPagesStreams() {
        List<String> names =
                IntStream.range(10, 62).mapToObj(i -> "tenant/" + i).toList();
        names.forEach(name -> send(HttpMethod.PUT, name, "", Map.of()));
        try {
            open("streams");

            await(".filter").sendKeys("TENANT");
            awaitTexts(".range", "1–50 of 52");
            clickButton("Next");
            awaitTexts(STREAM_NAMES, "tenant/60", "tenant/61");
            clickButton("Name");
            awaitTexts(STREAM_NAMES, shown -> shown.size() == 50 && shown.get(0).equals("tenant/61"));
        } finally {
            // These streams would push those of other tests off the first page.
            names.forEach(name -> streams.delete("/" + encode(name)));
        }
    }

    @Test
    void createsChangesAndDeletesAStreamWithTheAdminToken() {
        open("streams");
        clickButton("Create stream");
        await("#field-name").sendKeys("eu/invoices");
        await("#token").sendKeys("not the token of this proxy", Keys.ENTER);
        awaitTexts("dialog .failed", "This is not the admin token of this proxy.");
        replace("#token", token + Keys.ENTER);
        awaitTexts("h1", "eu/invoices");

        clickButton("Append record");
        await("#field-text").sendKeys("first");
        clickButton("Append");
        awaitTexts(VALUES, "first");

        click(By.linkText("Settings"));
        clickButton("Edit settings");
        replace("#field-retentionAge", "soon" + Keys.ENTER);
        awaitTexts("dialog .failed", shown -> shown.toString().contains("soon"));
        replace("#field-retentionAge", "36h" + Keys.ENTER);
        awaitTexts(".figures > div:last-child dd:not(.note)", "36 h");

        send(HttpMethod.PATCH, "eu/invoices", "", Map.of("compact", true, "retentionAge", "36h"));
        awaitTexts("[data-key=expiry]", shown -> shown.toString().contains("also deletes the newest record of a key"));

        clickButton("Delete stream");
        await("#field-confirmation").sendKeys("invoices", Keys.ENTER);
        awaitTexts("dialog .failed", "The name does not match. Type “eu/invoices”.");
        assertThat(streams.get("/eu%2Finvoices").status()).isEqualTo(HttpStatus.OK);
        replace("#field-confirmation", "eu/invoices" + Keys.ENTER);
        awaitTexts("h1", "Streams");
        assertThat(streams.get("/eu%2Finvoices").status()).isEqualTo(HttpStatus.NOT_FOUND);
    }

    @Test
    void showsRewindsAndDeletesAConsumer() {
        send(HttpMethod.PUT, "jobs", "", Map.of());
        append("jobs", "a", "b", "c");
        send(HttpMethod.PUT, "jobs", "/cursors/worker", Map.of("offset", 2));
        open("streams/jobs/consumers");
        awaitTexts("td[data-title=Lag]", "1");
        awaitTexts("td[data-title='Oldest unread']", shown -> shown.get(0).endsWith(" old"));

        clickButton("Set offset");
        await("#token").sendKeys(token);
        replace("#field-offset", "0" + Keys.ENTER);
        awaitTexts("td[data-title=Lag]", "3");

        clickButton("Delete");
        await("#field-confirmation").sendKeys("worker", Keys.ENTER);
        awaitTexts(".nothing", shown -> shown.toString().contains("No consumers"));
    }

    @Test
    void linksSegmentsAndLedgersInBothDirections() {
        open("streams/orders/segments");

        click(By.cssSelector("td[data-title=Ledger] a"));
        await(".grid");
        click(By.linkText("orders"));

        await("table[aria-label=Segments]");
    }

    @Test
    void asksForTheTokenIfAuthenticationIsOn(@TempDir Path folder) throws IOException {
        Path key = Files.createFile(
                folder.resolve("key"),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        Files.writeString(
                key,
                Base64.getEncoder().encodeToString("0123456789abcdef".repeat(2).getBytes(StandardCharsets.UTF_8)));
        ProxyConfig config = ProxyConfig.DEFAULT
                .withAccess(new AccessConfig(List.of(key), AccessConfig.NONE.audience(), AccessConfig.NONE.lifeMax()))
                .withAdmin(AdminSettings.DEFAULT.in(folder));
        MetadataUri metadata = MetadataUri.parse(find("\"(zk[^\"]+)", endpoints));
        try (ProxyProcess proxy = ProxyProcess.start(ProxyProcess.Config.of(metadata, config))) {
            browser.get("http://" + proxy.adminAddress() + "/");

            awaitTexts("main h2", "Admin token required");
            assertThat(browser.getPageSource()).doesNotContain("orders");
            await("#token").sendKeys(token, Keys.ENTER);
            awaitTexts(".sign-in .failed", "This is not the admin token of this proxy.");
            await("#token")
                    .sendKeys(Files.readString(folder.resolve("admin-token")).strip(), Keys.ENTER);
            click(By.linkText("orders"));
            awaitTexts(VALUES, shown -> shown.contains("order 119"));

            clickButton("Forget token");
            awaitTexts("main h2", "Admin token required");
            assertThat(browser.getPageSource()).doesNotContain("order 119");
            browser.get("about:blank");
        }
    }

    // ---- topics

    @Test
    void showsATopicAsOneRowWithItsPartitionsAndGroups() {
        open("streams");
        awaitTexts("tr[data-key^=sales] td:first-child", "sales 12 partitions", "sales/12");
        awaitTexts("tr[data-key=sales] td:is([data-title=Records], :last-child)", "120", "75");

        click(By.linkText("sales"));
        click(By.linkText("Partitions"));
        awaitTexts(
                "td[data-title=Partition]",
                IntStream.range(0, 12).mapToObj(Integer::toString).toArray(String[]::new));
        click(By.linkText("sales/10"));
        click(By.linkText("Topic sales"));
        click(By.cssSelector(".tabs a[href$='topics/sales/consumers']"));
        awaitTexts("td[data-title=Lag]", "75");
        click(By.linkText("in 2 of 12 partitions"));
        awaitTexts("td[data-title=Lag] strong", "40", "30", "5");
        assertThat(errors()).isEmpty();
    }

    @Test
    void createsAndConfiguresATopicAndResetsAGroup() throws Exception {
        open("streams");
        clickButton("Create topic");
        await("#field-name").sendKeys("refunds");
        await("#field-partitions").sendKeys("2");
        await("#token").sendKeys(token, Keys.ENTER);
        awaitTexts("h1", "refunds");
        try {
            clickButton("Edit settings");
            replace("[name='retention.ms']", "soon" + Keys.ENTER);
            awaitTexts("dialog .failed", shown -> shown.toString().contains("soon"));
            replace("[name='retention.ms']", "3600000" + Keys.ENTER);
            awaitTexts(
                    "tr[data-key='retention.ms'] td:is([data-title=Value], [data-title=Source])", "3600000", "topic");
            clickButton("Edit settings");
            replace("[name='retention.ms']", Keys.ENTER.toString());
            awaitTexts("tr[data-key='retention.ms'] td[data-title=Source]", "default");

            append("refunds", "a", "b");
            append("refunds/1", "c");
            kafka.alterConsumerGroupOffsets(
                            "payouts", Map.of(new TopicPartition("refunds", 0), new OffsetAndMetadata(1)))
                    .all()
                    .get();
            open("topics/refunds/consumers");
            awaitTexts("td[data-title=Lag]", "2");
            clickButton("Reset offsets");
            await("#field-to").sendKeys("tail", Keys.ENTER);
            awaitTexts("dialog td", "0", "1", "2", "1", "none", "1");
            clickButton("Reset");
            awaitTexts("td[data-title=Lag]", "0");

            open("streams/refunds/consumers");
            await("td[data-title='Oldest unread']");
            clickButton("Reset offsets");
            await("#field-to").sendKeys("head", Keys.ENTER);
            awaitTexts("dialog td", "0", "2", "0");
            clickButton("Reset");
            awaitTexts("td[data-title=Lag]", "2");
        } finally {
            kafka.deleteTopics(List.of("refunds")).all().get();
        }
    }

    @Test
    void mergesPagesAndFiltersTheRecordsOfATopic() {
        open("topics/sales");
        awaitTexts(VALUES, sales(119, 70));
        awaitTexts(".record:first-child td:is([data-title=Partition], [data-title=Offset])", "2", "39");
        clickButton("Older");
        awaitTexts(VALUES, sales(69, 20));
        clickButton("Older");
        awaitTexts(VALUES, sales(19, 0));
        clickButton("Newer");
        awaitTexts(VALUES, sales(69, 20));

        browser.executeScript("const input = document.querySelector('[type=datetime-local]');"
                + "input.value = '2020-01-01T00:00:00'; input.form.requestSubmit()");
        awaitTexts(VALUES, sales(0, 49));
        // Three records on this page have the offset 0.
        await(".expand").click();
        awaitTexts(".details pre", "sale 0");
        await(".filter").sendKeys("SALE 107");
        awaitTexts(VALUES, "sale 107");
        assertThat(errors()).isEmpty();
    }

    @Test
    void followsATopicOf500PartitionsAndReadsOnlyThoseWithNewRecords() throws Exception {
        createTopic("wide", 500);
        try {
            append("wide/499", "first");
            open("topics/wide");
            awaitTexts(VALUES, "first");
            browser.executeScript("performance.clearResourceTimings()");

            append("wide/7", "second");

            awaitTexts(VALUES, "second", "first");
            assertThat(list(browser.executeScript("return performance.getEntriesByType('resource')"
                            + ".map((each) => each.name).filter((url) => url.includes('/records'))")))
                    .singleElement()
                    .asString()
                    .contains("wide%2F7");
        } finally {
            browser.get("about:blank");
            kafka.deleteTopics(List.of("wide")).all().get();
        }
    }

    @Test
    void pagesThroughPartitionsThatFailGrowOrHaveLargeRecords() throws IOException {
        assertThat(list(script("topic-paging.js"))).isEmpty();
    }

    private static void createTopic(String name, int partitions) throws Exception {
        kafka.createTopics(List.of(new NewTopic(name, partitions, (short) 1)))
                .all()
                .get();
    }

    /** Returns the values from {@code first} to {@code last}, in either direction. */
    private static String[] sales(int first, int last) {
        return IntStream.rangeClosed(0, Math.abs(last - first))
                .mapToObj(i -> "sale " + (first < last ? first + i : first - i))
                .toArray(String[]::new);
    }

    // ---- records

    @Test
    void seeksPagesAndFiltersRecords() {
        open("streams/orders");
        awaitOrders(119, 70);
        clickButton("Older");
        awaitOrders(69, 20);
        clickButton("Older");
        awaitOrders(19, 0);
        clickButton("Newer");
        awaitOrders(69, 20);

        await("input[aria-label=Offset]").sendKeys("101", Keys.ENTER);
        awaitOrders(101, 119);
        replace("input[aria-label=Offset]", "500" + Keys.ENTER);
        awaitTexts(".failed", shown -> shown.toString().contains("500"));

        clickButton("Oldest");
        awaitOrders(0, 49);
        await(".filter").sendKeys("ORDER 11");
        awaitTexts(VALUES, shown -> shown.size() == 11 && shown.get(10).equals("order 119"));
    }

    @Test
    void showsTheRecordsAroundAnAcceptedLoss() {
        try (Daybook daybook = Daybook.connect(proxy)) {
            daybook.create("damaged", StreamConfig.DEFAULT.withSegmentSizeMax(DataSize.kibibytes(64)));
            byte[] large = new byte[100 << 10];
            new SplittableRandom(1).nextBytes(large);
            appendRecords("damaged", List.of(Map.of("value", Base64.getEncoder().encodeToString(large))));
            Awaiting.until("the segment rolls", () -> {
                append("damaged", "before");
                return daybook.describe("damaged").segments().getFirst().state().equals("CLOSED");
            });
            append("damaged", "lost");
            long end = daybook.acceptLoss("damaged", 2).segments().getFirst().endOffset();
            append("damaged", "after");

            open("streams/damaged");

            awaitTexts(
                    VALUES, shown -> shown.size() == end + 1 && shown.getFirst().equals("after"));
            awaitTexts("a.word.warning", "loss accepted");
            assertThat(list(browser.executeScript(
                            "return performance.getEntriesByType('resource').map(each => each.name)")))
                    .as("a search through the lost offsets takes dozens of requests")
                    .filteredOn(url -> url.toString().matches(".*/damaged/records.*minOffset.*"))
                    .hasSizeBetween(1, 10);
            daybook.delete("damaged");
        }
    }

    private static void awaitOrders(int first, int last) {
        awaitTexts(
                VALUES,
                IntStream.rangeClosed(0, Math.abs(last - first))
                        .mapToObj(i -> "order " + (first < last ? first + i : first - i))
                        .toArray(String[]::new));
    }

    @Test
    void seeksByTimeInTheTimeZoneOfTheBrowser() {
        send(HttpMethod.PUT, "clock", "", Map.of());
        append("clock", "before");
        long second = Instant.now().getEpochSecond() + 1;
        Awaiting.until("the next second begins", () -> Instant.now().getEpochSecond() >= second);
        append("clock", "after");
        open("streams/clock");
        awaitTexts(VALUES, "after", "before");

        String local =
                LocalDateTime.ofEpochSecond(second, 0, ZoneOffset.of("+05:30")).toString();
        browser.executeScript("arguments[0].value = arguments[1]", await("input[aria-label=Time]"), local);
        click(By.cssSelector("button[aria-label='Go to time']"));

        awaitTexts(VALUES, "after");
    }

    @Test
    void followsPausesAndResumesTheLiveTail() {
        send(HttpMethod.PUT, "live", "", Map.of());
        open("streams/live");
        awaitTexts(".nothing", shown -> shown.toString().contains("No records yet"));
        append("live", "one");
        awaitTexts(VALUES, "one");

        clickButton("Pause");
        append("live", "two");
        awaitTexts(".figures > div:first-child dd:not(.note)", "2");
        assertThat(texts(VALUES)).containsExactly("one");

        clickButton("Live tail");
        awaitTexts(VALUES, "two", "one");
        append("live", IntStream.range(0, 5000).mapToObj(i -> "burst " + i).toArray(String[]::new));
        awaitTexts(VALUES, shown -> shown.size() == 50 && shown.get(0).equals("burst 4999"));
        assertThat(texts(".position").get(0)).contains("Skipped");
    }

    @Test
    void resumesTheLiveTailAfterAnOutageAndATruncation() {
        send(HttpMethod.PUT, "outage", "", Map.of());
        append("outage", "0");
        AtomicBoolean down = new AtomicBoolean();
        WebClient proxy = WebClient.of(console);
        HttpService relay = (context, request) -> down.get()
                ? Problem.of(HttpStatus.SERVICE_UNAVAILABLE, "the proxy is down")
                : proxy.get(request.path());
        try (AdminServer server = AdminServer.builder()
                .serviceUnder("/v1/", relay)
                .serviceUnder("/api/v2/", relay)
                .open()) {
            browser.get("http://" + server.address() + "/console/#/streams/outage");
            awaitTexts(VALUES, "0");

            down.set(true);
            append("outage", "1");
            awaitTexts(".page .page .failed", "The proxy is down.");
            append("outage", "2", "3", "4");
            send(HttpMethod.POST, "outage", ":truncate", Map.of("before", 4));
            down.set(false);

            awaitTexts(VALUES, shown -> shown.get(0).equals("4"));
            awaitTexts(".failed");
            browser.get("about:blank");
        }
    }

    @Test
    void keepsLargeIntegersExactAndShowsBinaryValues() {
        send(HttpMethod.PUT, "exact", "", Map.of("initialOffset", "9007199254740993"));
        appendRecords(
                "exact",
                List.of(
                        Map.of("text", "{\"id\":9223372036854775807,\"id\":[1.10,{}],\"s\":\"a,\\\"b\"}"),
                        Map.of("value", "AP9B", "keyBase64", "/g==")));
        open("streams/exact/records/9007199254740993");
        awaitTexts(".expand", "9007199254740993", "9007199254740994");

        click(By.cssSelector(".expand"));
        awaitTexts(".details pre", """
                {
                  "id": 9223372036854775807,
                  "id": [
                    1.10,
                    {}
                  ],
                  "s": "a,\\"b"
                }""");
        click(By.cssSelector(".expand"));
        awaitTexts(".details");

        clickButton("9007199254740994");
        awaitTexts(".details pre", shown -> shown.get(0).matches("00000000 +00 ff 41 +\\.\\.A"));
        assertThat(texts(".record .key")).containsExactly("", "hex fe");
        clickButton("Base64");
        awaitTexts(".details pre", "AP9B");
    }

    @Test
    void cutsLargeRecordsAndPagesPastTheSizeLimitOfAResponse() {
        send(HttpMethod.PUT, "large", "", Map.of());
        for (int i = 0; i < 6; i++) {
            append("large", "word ".repeat(180_000) + "end " + i);
        }
        open("streams/large");
        awaitTexts(".expand", "5", "4", "3", "2", "1", "0");

        click(By.cssSelector(".expand"));
        awaitTexts(".details pre", shown -> shown.get(0).length() == 16_384);
        clickButton("Show all");
        awaitTexts(".details pre", shown -> shown.get(0).endsWith("end 5"));
    }

    // ---- the cluster

    @Test
    void fillsChartsFromTheHistoryOfTheServer() {
        BlockingWebClient admin = BlockingWebClient.of(console);
        browserWait.until(ignored -> admin.get("/api/v2/history").contentUtf8().contains("recordsPerSecond"));

        open("overview");

        awaitTexts(
                "figure:last-child .u-series:last-child .u-value",
                shown -> shown.get(0).matches("\\d+%"));
        await("figure:first-child canvas");
        assertThat(errors()).isEmpty();
    }

    @Test
    void listsAllNodesWithTheirVersions() {
        open("nodes");

        awaitTexts("table[aria-label=Bookies] td[data-title=State]", "writable", "writable", "writable");
        awaitTexts("table[aria-label=ZooKeeper] td[data-title=Role]", "standalone");
        awaitTexts(
                "td[data-title=Version]",
                shown -> shown.size() == 5 && shown.stream().allMatch(version -> version.matches("\\d+\\..*")));
    }

    @Test
    void linksFromTheConsoleOfABookieToTheStreams() {
        browser.get("http://" + find("\"admin\":\\[\"([^\"]+)", endpoints) + "/");

        click(By.linkText("Open the console of a proxy"));

        awaitTexts(STREAM_NAMES, shown -> shown.contains("orders"));
    }

    @Test
    void showsProblemsInABannerOnOtherPages() {
        HttpResponseWriter events = HttpResponse.streaming();
        events.write(ResponseHeaders.of(HttpStatus.OK, HttpHeaderNames.CONTENT_TYPE, MediaType.EVENT_STREAM));
        events.write(HttpData.ofUtf8(
                "event: overview\ndata: {\"findings\":[{\"severity\":\"CRITICAL\",\"sentence\":\"%s is down.\"}]}\n\n"
                        .formatted(EVIL)));
        try (AdminServer server = AdminServer.builder()
                .serviceUnder("/api/v2/events", (context, request) -> events)
                .open()) {
            browser.get("http://" + server.address() + "/console/#/ledgers");

            awaitTexts(".banner", "One problem. " + EVIL + " is down. Show details");
            assertNoMarkup();
            browser.get("about:blank");
        }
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

    // ---- the browser

    private static void open(String path) {
        browser.get(console + "console/#/" + path);
        await(".page[data-key^='%s/']".formatted(path.split("/", -1)[0]));
    }

    private static void open(Page page) {
        open(page.path());
        await(page.complete());
    }

    private static void resize(int width) {
        browser.executeCdpCommand(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", width, "height", 800, "deviceScaleFactor", 1, "mobile", false));
    }

    private static WebElement await(String selector) {
        return browserWait.until(ExpectedConditions.presenceOfElementLocated(By.cssSelector(selector)));
    }

    private static void click(By target) {
        browserWait.until(page -> {
            WebElement element = page.findElement(target);
            boolean enabled = element.isEnabled();
            if (enabled) {
                element.click();
            }
            return enabled;
        });
    }

    private static void clickButton(String label) {
        click(By.xpath("(//button[.='%s'])[last()]".formatted(label)));
    }

    private static void replace(String selector, String keys) {
        WebElement input = await(selector);
        input.clear();
        input.sendKeys(keys);
    }

    /** Reads the texts in one step, so that a redraw cannot come between two of them. */
    private static List<String> texts(String selector) {
        Object found = browser.executeScript(
                "return [...document.querySelectorAll(arguments[0])].map((each) => each.textContent)", selector);
        return list(found).stream().map(String::valueOf).toList();
    }

    /** Waits until the selector matches elements with exactly these texts. */
    private static void awaitTexts(String selector, String... expected) {
        try {
            browserWait.until(page -> texts(selector).equals(List.of(expected)));
        } catch (TimeoutException timeout) {
            assertThat(texts(selector)).as(selector).containsExactly(expected);
        }
    }

    /** Waits until the selector matches elements, and their texts are accepted. */
    private static void awaitTexts(String selector, Predicate<List<String>> accepted) {
        Predicate<List<String>> condition = shown -> !shown.isEmpty() && accepted.test(shown);
        try {
            browserWait.until(page -> condition.test(texts(selector)));
        } catch (TimeoutException timeout) {
            assertThat(texts(selector)).as(selector).matches(shown -> condition.test(List.copyOf(shown)));
        }
    }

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

    // ---- the cluster's data

    private static String find(String pattern, String text) {
        Matcher matcher = Pattern.compile(pattern).matcher(text);
        assertThat(matcher.find()).as("%s in %s", pattern, text).isTrue();
        return matcher.group(1);
    }

    private static String encode(String name) {
        return URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
    }

    private static void append(String stream, String... values) {
        appendRecords(
                stream, Stream.of(values).map(text -> Map.of("text", text)).toList());
    }

    private static void appendRecords(String stream, List<?> records) {
        send(HttpMethod.POST, stream, "/records", Map.of("records", records));
    }

    private static void send(HttpMethod method, String stream, String suffix, Map<String, ?> body) {
        RequestHeaders headers = RequestHeaders.builder(method, "/" + encode(stream) + suffix)
                .contentType(MediaType.JSON)
                .build();
        AggregatedHttpResponse response = streams.execute(headers, AdminJson.compact(body));
        assertThat(response.status().isSuccess()).as(response.contentUtf8()).isTrue();
    }
}
