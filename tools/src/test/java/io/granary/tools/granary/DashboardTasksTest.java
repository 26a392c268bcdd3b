package io.granary.tools.granary;

import static io.granary.tools.client.OneCall.tell;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.embedded.NodePorts;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.tier.Programs;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.NodeDatabase;
import io.granary.tools.cluster.Survey;
import io.granary.tools.trial.Program;
import io.granary.tools.trial.TrialCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/** An operator reads keys, follows links and changes a cluster in a browser. The cluster has three primaries with a replica each. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("system")
class DashboardTasksTest {

    private static final Access ACCESS = Access.within(30_000);
    private static final int PHONE_WIDTH = 360;
    private static final String DATABASES = "4";

    private final int standalonePort = NodePorts.next();
    private EmbeddedCluster cluster;
    private EmbeddedCluster newcomers;
    private RunningDashboard dashboard;
    private Browser browser;

    @BeforeAll
    void start(@TempDir Path profile) throws IOException {
        browser = Browser.start(profile);
        cluster = EmbeddedCluster.startWithReplicas(3, 1, "--cluster-databases", DATABASES, "--repl-diskless-sync-delay", "0",
                "--standalone-port", Integer.toString(standalonePort), "--standalone-port-shared", "yes");
        newcomers = EmbeddedCluster.unformed(2, "--cluster-databases", DATABASES);
        dashboard = new RunningDashboard(cluster.node(0).address());
        browser.open(dashboard.url());
        browser.await("#shards-note", "3 shards, 6 nodes");
        browser.await("#health", "ok");
    }

    @AfterEach
    void noScriptHasFailed() {
        assertThat(browser.uncaughtErrors()).isEmpty();
    }

    @AfterAll
    void stop() throws Exception {
        for (AutoCloseable part : new AutoCloseable[] {browser, dashboard, newcomers, cluster}) {
            if (part != null) {
                part.close();
            }
        }
    }

    private Survey survey() {
        return Survey.spreadingFrom(List.of(Address.parse(cluster.node(0).address())), ACCESS);
    }

    private Connection connect(int database, byte[] key) throws IOException {
        return new NodeDatabase(NodeDatabase.NOT_STANDALONE, database).connect(
                survey().owners().stream().filter(node -> node.slots().contains(Slot.of(key))).findFirst().orElseThrow().address(), ACCESS);
    }

    /** Runs commands whose second words are keys of one slot. */
    private void writeAll(int database, List<Object[]> commands) throws IOException {
        Object key = commands.getFirst()[1];
        try (Connection owner = connect(database, key instanceof byte[] bytes ? bytes : utf8(key.toString()))) {
            for (Frame reply : owner.callAll(commands)) {
                ErrorReply.check(reply);
            }
        }
    }

    private void write(Object... command) throws IOException {
        writeAll(0, List.<Object[]>of(command));
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private void search(String text) {
        browser.click("[data-view=keys]");
        browser.type("#pattern", text + Keys.ENTER);
    }

    private void openKey(String name) {
        search(name);
        browser.await("#found .text", name);
        browser.click("#found a");
        browser.await("#value h3", name);
    }

    @Test
    @Order(1)
    void aTimeSeriesHasAChartAndSamplesInARange() throws IOException {
        writeAll(0, IntStream.range(0, 2000).mapToObj(i -> new Object[] {"TS.ADD", "temperature", 1_700_000_000_000L + 1000L * i,
            i == 1234 ? 99.5 : 20 + (i % 300) / 100.0}).toList());

        openKey("temperature");
        browser.await("#value", "2,000 samples");
        browser.await("#value", "the minimum and the maximum of each 4 s");
        assertThat(browser.count("#value .series canvas")).isOne();
        assertThat(browser.count("#value .body tbody tr")).isEqualTo(100);

        browser.type("#value [name=from]", "1700001233000");
        browser.type("#value [name=to]", "1700001235000" + Keys.ENTER);
        browser.await("#value .body td", "99.5");
        assertThat(browser.count("#value .body tbody tr")).isEqualTo(3);

        // the fields now have the range as local times
        browser.type("#value [name=to]", Keys.ENTER.toString());
        browser.await("#value .more", "Show more");
        assertThat(browser.url()).contains("from=1700001233000").doesNotContain("to=");

        browser.drag("#value .series canvas", 100);
        await().pollInSameThread().until(() -> browser.url().contains("to="));
        browser.clickButton("All samples");
        browser.await("#value .body td", "1700000000000");
    }

    @Test
    @Order(2)
    void elementsAreShownAsTheirTextWithTtlsAndVectors() throws IOException {
        List<String> texts = List.of("C:\\Users\\zoe", "{\"say\":\"\\\"hi\\\"\"}", "می\u200cخواهم", "👩\u200d🌾");
        write("HSET", "texts", "a", texts.get(0), "b", texts.get(1), "c", texts.get(2), "d", texts.get(3));
        write("HEXPIRE", "texts", 37_000, "FIELDS", 1, "b");
        write("VADD", "vectors", "VALUES", 2, 0.5, -0.25, "wheat", "NOQUANT");

        openKey("texts");
        assertThat(browser.texts("#value td:nth-child(2)")).containsExactlyInAnyOrderElementsOf(texts);
        assertThat(browser.texts("#value tbody tr")).filteredOn(row -> !row.endsWith("never")).singleElement().asString()
                .startsWith("b" + texts.get(1) + "in 10 h");
        openKey("vectors");
        browser.await("#value td", "0.5, -0.25");
    }

    @Test
    @Order(3)
    void largeValuesHaveANameATtlAndAPreview() throws IOException {
        write("JSON.SET", "document", "$", "{\"first\":1,\"rest\":\"" + "x".repeat(4_500_000) + "\"}");
        write("RPUSH", "heavy", "start" + "y".repeat(5_000_000));
        write("EXPIRE", "heavy", 36_000);

        openKey("document");
        browser.await("#value pre", "{\"first\":1,");
        browser.await("#value", "The first 64 KB are shown");
        openKey("heavy");
        browser.await("#value", "expires in ");
        browser.await("#value td", "startyyy");
        browser.await("#value", "Long elements end after 10,000 characters");
    }

    @Test
    @Order(4)
    void theKeysOfTheStandalonePortAreFoundAndMeasured() throws IOException {
        try (Connection standalone = Connection.open(Address.local(standalonePort), ACCESS)) {
            standalone.call("SELECT", 2);
            standalone.call("SET", "jobs:[large]:1", "queued" + "z".repeat(9_000_000));
        }
        search("jobs:*");
        browser.await("#found", "standalone server 1, database 2");

        browser.click("#measure-sizes");
        browser.await("#sizes-note", "6 keys measured at");
        assertThat(browser.texts("#sizes .columns > table a")).first().isEqualTo("jobs:[large]:1");

        browser.width(PHONE_WIDTH);
        browser.click("#sizes .columns > table a");
        browser.await("#value pre", "queuedzzz");
        assertThat(browser.run("const top = document.querySelector('#value h3').getBoundingClientRect().top;"
                + "return top > document.querySelector('header').offsetHeight && top < innerHeight")).isEqualTo(true);
        browser.width(0);

        search("nothing");
        browser.await("#keys-note", "0 keys found");
        browser.click("#sizes .columns > div a");
        browser.await("#found", "jobs:[large]:1");
    }

    @Test
    @Order(5)
    void aHotKeyOpensInItsDatabase() throws IOException {
        write("SET", "hot", "cold value");
        browser.click("[data-view=commands]");
        try (Connection client = connect(3, utf8("hot"))) {
            client.call("SET", "hot", "value of database 3");
            browser.click("#measure-hot");
            await().pollInSameThread().until(() -> client.text("GET", "hot").startsWith("value") && browser.count("#hot a") > 0);
        }
        browser.click("#hot a");
        browser.await("#value pre", "value of database 3");

        browser.click("#value p a");
        browser.await("#value pre", "cold value");
    }

    @Test
    @Order(6)
    void showMoreAddsEachPartOnceAndTellsThatTheKeyIsGone() throws IOException {
        writeAll(0, IntStream.range(0, 350).mapToObj(i -> new Object[] {"RPUSH", "long", "element " + i}).toList());
        openKey("long");

        browser.run("const more = document.querySelector('#value .more'); more.click(); more.click()");
        browser.await("#value .body", "element 199");
        write("DEL", "long");
        browser.click("#value .more");

        browser.await("#value .bad", "the key has expired, or was deleted");
        assertThat(browser.texts("#value td:first-child")).hasSize(200).doesNotHaveDuplicates();
    }

    @Test
    @Order(7)
    void aShownNameFindsItsKey() throws IOException {
        write("SET", "cart[0]", "with brackets");
        write("SET", new byte[] {'i', 'd', (byte) 0xff, '\\'}, "with a byte");

        openKey("cart[0]");
        browser.await("#value pre", "with brackets");
        openKey("id\\xff\\\\");
        browser.await("#value pre", "with a byte");
    }

    @Test
    @Order(8)
    void reloadBackAndLinksWorkWithoutTheToken() {
        openKey("texts");
        String link = browser.url();
        assertThat(link).doesNotContain("#");

        browser.reload();
        browser.await("#value h3", "texts");
        browser.await("#found [aria-current]", "texts");
        browser.click("[data-view=cluster]");
        browser.await("#shards-note", "3 shards");
        browser.back();
        browser.await("#value h3", "texts");
        browser.back();
        browser.await("#value pre", "with a byte");

        browser.open(link);
        browser.await("#value h3", "texts");
    }

    @Test
    @Order(9)
    void aTokenTakesEffectInAnOpenTabAndARefusalHasItsReason() throws IOException {
        int port = NodePorts.next();
        String page = "http://127.0.0.1:" + port + "/";
        try (RunningDashboard other = new RunningDashboard(port, cluster.node(0).address(), "--read-only")) {
            browser.open(page);
            browser.await("#notices", "The token is missing");
            browser.open(page + "#wrong");
            browser.await("#notices", "The token is wrong");
            browser.open(other.url());
            browser.await("#health", "ok");
            browser.await("#read-only", "read-only");
            assertThat(browser.url()).isEqualTo(page);
        }
        try (RunningDashboard _ = new RunningDashboard(port, cluster.node(0).address())) {
            browser.await("#notices", "The dashboard was started again");
        }
    }

    @Test
    @Order(10)
    void aStoppedMeasurementSaysSo() throws IOException {
        browser.open(dashboard.url());
        // a measurement of these takes ten seconds
        List<String> prefixes = IntStream.range(0, 50).mapToObj(batch -> "{many}" + batch + ".").toList();
        writeAll(2, prefixes.stream().map(prefix -> withThousandKeys("MSET", prefix, "v")).toList());
        browser.click("[data-view=keys]");

        browser.click("#measure-sizes");
        browser.clickButton("Stop");

        browser.await("#sizes-note", "Stopped, so the figures are incomplete");
        writeAll(2, prefixes.stream().map(prefix -> withThousandKeys("DEL", prefix)).toList());
    }

    private static Object[] withThousandKeys(String name, String prefix, String... afterEachKey) {
        List<Object> command = new ArrayList<>(List.of(name));
        for (int i = 0; i < 1000; i++) {
            command.add(prefix + i);
            command.addAll(List.of(afterEachKey));
        }
        return command.toArray();
    }

    @Test
    @Order(11)
    void aPromotionIsRefusedIfTheNodeIsAlreadyThePrimary() {
        EmbeddedNode replica = cluster.node(4);
        browser.click("[data-view=cluster]");
        browser.click(".node[title^='" + replica.address() + ",']");
        browser.clickButton("Make it the primary");
        browser.await("#dialog-body", replica.address() + " becomes the primary");

        Run.expecting(0, "failover", replica.address());
        browser.click("#confirm");

        browser.await("#dialog-body .bad", "since this plan was made: " + replica.address() + " is already the primary");
        browser.clickButton("Make a new plan");
        await().pollInSameThread().untilAsserted(() ->
                assertThat(browser.texts("#dialog-body .bad")).containsExactly(replica.address() + " is already the primary"));
        browser.click("#dialog-close");
        assertThat(Run.expecting(1, "failover", replica.address(), "--only-replica").err()).contains("is already the primary");
        assertThat(replica.view().myself().isPrimary()).isTrue();
    }

    @Test
    @Order(12)
    void aChangedFormNeedsANewPlan() {
        browser.clickButton("Add a node");
        browser.click("#dialog-close");
        assertThat(browser.count("dialog[open]")).isZero();

        browser.clickButton("Add a node");
        browser.type("#dialog input", "127.0.0.1" + Keys.ENTER);
        browser.await("#dialog-body .bad", "127.0.0.1 has no port");
        browser.type("#dialog input", newcomers.node(0).address() + Keys.ENTER);
        browser.await("#dialog-body", "It becomes a replica of");

        browser.type("#dialog input", newcomers.node(1).address());
        assertThat(browser.count("#confirm")).isZero();
        browser.click("#dialog option[value=primary]");
        browser.await("#dialog-body", "It becomes a primary without slots");
        browser.click("#confirm");

        browser.await("#work", "Add " + newcomers.node(1).address() + ": done");
        assertThat(survey().primaries()).extracting(node -> node.address().toString()).contains(newcomers.node(1).address());
        assertThat(survey().reports()).hasSize(7);
    }

    @Test
    @Order(13)
    void aDismissedBannerStaysAway() {
        browser.click("#work button");
        browser.reload();

        await().pollInSameThread().until(() -> browser.count("#work[data-state=done]") == 1);
        assertThat(browser.element("#work").isDisplayed()).isFalse();
    }

    @Test
    @Order(14)
    void aRebalanceWarnsInItsPlanAndCountsNoKeyTwice() throws IOException {
        for (int tag = 0; tag < 20; tag++) {
            write(withThousandKeys("MSET", "{" + tag + "}", "v"));
        }
        // and one key of the standalone server
        long keys = survey().keys() + 1;
        String exact = String.format(Locale.ROOT, " · %,d keys", keys);
        browser.await("#summary", exact);
        browser.run("""
                window.seen = new Set([document.querySelector('#summary').textContent]);
                for (const element of document.querySelectorAll('#summary, #work')) {
                  new MutationObserver(() => seen.add(element.textContent)).observe(element, {childList: true});
                }""");

        browser.width(PHONE_WIDTH);
        browser.clickButton("Rebalance");
        browser.await("#dialog .warning", newcomers.node(1).address() + " has no replica, so its keys have one copy");
        assertThat(browser.run("const plan = document.querySelector('.plan');"
                + "return plan.scrollWidth <= plan.clientWidth && plan.getBoundingClientRect().right <= " + PHONE_WIDTH)).isEqualTo(true);
        browser.width(0);
        browser.click("#confirm");

        browser.await("#work", "Rebalance: done");
        browser.await("#slot-legend", newcomers.node(1).address() + " · 4,096");
        browser.await("#summary", exact);
        assertThat(browser.run("return Math.max(...[...seen].map(text => /nodes · \\D*([\\d,]+) keys/.exec(text)?.[1] ?? '0')"
                + ".map(count => count.replace(',', '')))")).isEqualTo(keys);
        assertThat(browser.run("return [...seen].filter(text => text.includes('100 %')).join()")).isEqualTo("");
    }

    @Test
    @Order(15)
    void figuresWithoutAShardSayThatTheyAreIncomplete() {
        EmbeddedNode lost = newcomers.node(1);
        lost.stop();
        browser.await("#summary", "at least");

        search("texts");
        browser.await("#keys-note", "Incomplete");
        browser.click("#measure-sizes");
        browser.await("#sizes .bad", "the keys of " + lost.address() + " are missing");
        browser.await("#sizes-note", "Incomplete: ");
    }

    @Test
    @Order(16)
    void aValkeyClusterIsSearchedMeasuredAndFailedOver(@TempDir Path directory) throws IOException {
        Program program = new Program("valkey", List.of(Programs.installed("valkey-server/bin/valkey-server").toString()));
        try (TrialCluster valkey = TrialCluster.start(
                    Collections.nCopies(4, program), NodePorts.next(4), directory, 15_000, "--cluster-databases", DATABASES);
                RunningDashboard ofValkey = new RunningDashboard(valkey.nodes().getFirst().address().toString())) {
            String key = "app:" + TrialCluster.tagOf(valkey.nodes().getFirst()) + "[0]";
            try (Connection owner = new NodeDatabase(NodeDatabase.NOT_STANDALONE, 3).connect(valkey.nodes().getFirst().address(), ACCESS)) {
                owner.call("HSET", key, "home", "C:\\Users\\zoe");
                owner.call("HEXPIRE", key, 36_000, "FIELDS", 1, "home");
            }
            browser.open(ofValkey.url());
            browser.await("#shards-note", "2 shards, 4 nodes");
            browser.await("#summary", " · 1 key · ");

            openKey(key);
            browser.await("#value", "database 3");
            browser.click("#measure-sizes");
            browser.await("#sizes-note", "1 key measured at");
            browser.await("#sizes", "app:");
            browser.await("#value td", "C:\\Users\\zoe");
            browser.await("#value th", "Expires");

            Address replica = valkey.nodes().get(2).address();
            browser.click("[data-view=cluster]");
            browser.click(".node[title^='" + replica + ",']");
            browser.clickButton("Make it the primary");
            browser.click("#confirm");
            browser.await("#work", "Failover to " + replica + ": done");
            assertThat(tell(replica.port(), "INFO", "replication")).contains("role:master");
        }
    }
}
