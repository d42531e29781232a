package io.daybook.process;

import io.daybook.suite.Programs;
import java.nio.file.Path;
import java.util.logging.Level;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.logging.LogType;
import org.openqa.selenium.logging.LoggingPreferences;

/** Starts a browser for tests. */
final class Browsers {
    private Browsers() {}

    /** Starts a headless Chromium that accepts the certificates of tests. Skips the test if none is installed. */
    static ChromeDriver chromium(Path profile) {
        Path chromium = Programs.installed("chromium");
        Path driver = Programs.installed("chromedriver");
        Programs.require(
                chromium != null && driver != null,
                "no browser: install Debian's chromium and chromium-driver, or others that put 'chromium' and 'chromedriver' on the PATH");
        LoggingPreferences logs = new LoggingPreferences();
        logs.enable(LogType.BROWSER, Level.ALL);
        ChromeOptions options = new ChromeOptions().setBinary(chromium.toFile());
        options.addArguments(
                "--headless=new",
                "--disable-gpu",
                "--disable-quic",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--user-data-dir=" + profile);
        if (System.getProperty("user.name").equals("root")) {
            // Chromium does not run as root with its sandbox.
            options.addArguments("--no-sandbox");
        }
        options.setAcceptInsecureCerts(true);
        options.setCapability("goog:loggingPrefs", logs);
        return new ChromeDriver(
                new ChromeDriverService.Builder()
                        .usingDriverExecutable(driver.toFile())
                        .build(),
                options);
    }
}
