package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.openqa.selenium.By;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.interactions.Actions;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.logging.LogType;
import org.openqa.selenium.remote.RemoteWebDriver;

/** Debian's chromium without a window, and what a user does with it. */
final class Browser implements AutoCloseable {

    private static final List<String> ARGUMENTS = List.of("--headless", "--disable-gpu", "--disable-quic", "--no-first-run",
            "--disable-background-networking", "--disable-component-update", "--disable-sync", "--window-size=1400,1000");

    private final ChromeDriverService service;
    private final RemoteWebDriver driver;

    /** @param profile a new and empty folder */
    private Browser(Path chromium, Path chromedriver, Path profile) throws IOException {
        ChromeOptions options = new ChromeOptions();
        options.setBinary(chromium.toFile());
        options.addArguments(ARGUMENTS);
        options.addArguments("--user-data-dir=" + profile);
        if (isRoot()) {
            options.addArguments("--no-sandbox");
        }
        service = new ChromeDriverService.Builder()
                .usingDriverExecutable(chromedriver.toFile()).usingAnyFreePort().build();
        service.start();
        // The class ChromeDriver would look for Selenium's downloader of drivers, which is left out.
        driver = new RemoteWebDriver(service.getUrl(), options);
    }

    static Browser start(Path profile) throws IOException {
        return new Browser(Programs.find("chromium"), Programs.find("chromedriver"), profile);
    }

    private static boolean isRoot() throws IOException {
        return (int) Files.getAttribute(Path.of("/proc/self"), "unix:uid") == 0;
    }

    void open(String url) {
        driver.get(url);
    }

    String url() {
        return Objects.requireNonNull(driver.getCurrentUrl());
    }

    void reload() {
        driver.navigate().refresh();
    }

    void back() {
        driver.navigate().back();
    }

    /** Emulates a screen of a width in pixels, or ends that with 0. A window cannot be as narrow as a phone. */
    void width(int pixels) {
        String command = """
                {"cmd": "Emulation.setDeviceMetricsOverride",
                 "params": {"width": %s, "height": 0, "deviceScaleFactor": 0, "mobile": false}}""".formatted(pixels);
        URI devTools = URI.create(service.getUrl() + "/session/" + driver.getSessionId() + "/goog/cdp/execute");
        HttpRequest request = HttpRequest.newBuilder(devTools).POST(HttpRequest.BodyPublishers.ofString(command)).build();
        try (HttpClient http = HttpClient.newHttpClient()) {
            assertThat(http.sendAsync(request, HttpResponse.BodyHandlers.discarding()).join().statusCode()).isEqualTo(200);
        }
    }

    /** The exceptions that no script has caught since the last call. */
    List<String> uncaughtErrors() {
        return driver.manage().logs().get(LogType.BROWSER).getAll().stream().map(LogEntry::getMessage)
                .filter(message -> message.contains("Uncaught")).toList();
    }

    /** Replaces the content of a field. */
    void type(String css, String text) {
        element(css).clear();
        element(css).sendKeys(text);
    }

    /** Drags from the middle of an element to the right. */
    void drag(String css, int pixels) {
        new Actions(driver).moveToElement(element(css)).clickAndHold().moveByOffset(pixels, 0).release().perform();
    }

    /** The text of each element, read in one moment. */
    List<String> texts(String css) {
        Object texts = driver.executeScript("return [...document.querySelectorAll(arguments[0])].map(each => each.textContent)", css);
        return ((List<?>) Objects.requireNonNull(texts)).stream().map(String::valueOf).toList();
    }

    WebElement element(String css) {
        return driver.findElement(By.cssSelector(css));
    }

    int count(String css) {
        return driver.findElements(By.cssSelector(css)).size();
    }

    /** Waits until an element has some text. */
    void await(String css, String text) {
        patiently().untilAsserted(() -> assertThat(driver.findElements(By.cssSelector(css)))
                .extracting(WebElement::getText).anyMatch(shown -> shown.contains(text)));
    }

    /** Waits for an element and clicks on it. */
    void click(String css) {
        click(By.cssSelector(css));
    }

    /** Clicks on the button whose text begins so. */
    void clickButton(String text) {
        click(By.xpath("//button[starts-with(normalize-space(), '" + text + "')]"));
    }

    /** The page may replace an element at any moment. Then the next attempt finds the new one. */
    private void click(By place) {
        patiently().untilAsserted(() -> driver.findElements(place).stream().filter(WebElement::isDisplayed).findFirst()
                .orElseThrow().click());
    }

    private static ConditionFactory patiently() {
        return Awaitility.await().pollInSameThread().pollInterval(Duration.ofMillis(100)).ignoreExceptions();
    }

    Object run(String script) {
        return driver.executeScript(script);
    }

    @Override
    public void close() {
        driver.quit();
        service.stop();
    }
}
