package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.openqa.selenium.By;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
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
