package io.granary.tools.sites;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.Map;
import org.junit.jupiter.api.Tag;

/** A pair begins, keeps its roles through restarts, gets other addresses, and ends. */
@Tag("system")
class PairTest extends TwoSites {

    private static final int METRICS_PORT = 9121;
    private static final String UNCONFIRMED = "CLUSTERDOWN This site has restarted";

    private void pair(Shape ofEu, Shape ofUs) {
        start(ofEu, ofUs, "--appendonly", "yes", "--appendfsync", "always");
        // one key in each shard
        eu.ask("SET", "a", "0");
        eu.ask("SET", "b", "0");
        granary("follow", eu.address(), us.address(), "--standby");
    }

    private void assertFollows(String key) {
        soon(() -> assertThat(eu.ask("SET", key, "1")).isEqualTo("OK"));
        soon(() -> assertThat(us.contents()).containsKey(key).isEqualTo(eu.contents()));
    }

    @Simulated
    void aStandbyNamesTheActiveSiteAndItsTimeUntilThePairEnds() throws IOException {
        pair(new Shape(2, 0), new Shape(1, 0));
        assertFollows("after");
        assertThat(us.ask("SET", "after", "3")).isEqualTo("READONLY This site is a standby. Write to " + eu.address());
        assertThat(granary("following", eu.address()).out()).contains("This site is active, and " + us.address() + " is its standby");
        assertThat(granary("following", us.address()).out())
                .containsPattern("standby of " + eu.address() + ": complete up to \\d\\d:\\d\\d:\\d\\d UTC");
        assertThat(metricsOfUs()).containsPattern("\ngranary_standby_complete_timestamp_seconds [1-9]");
        assertThat(us.ask(us.runner(), "CLUSTER", "FOLLOW", "END")).contains("forms a pair");
        assertThat(us.ask(us.runner(), "CLUSTER", "FOLLOW", "STOP", "DISCARD")).contains("forms a pair");
        assertThat(eu.ask(eu.runner(), "CLUSTER", "FOLLOW", "START", "127.0.0.1", us.runner().port())).contains("forms a pair");

        granary("following", us.address(), "--stop", "--yes");
        assertThat(us.ask("SET", "own", "1")).isEqualTo("OK");
        granary("following", eu.address(), "--stop", "--yes");
        eu.losePower();
        eu.start();
        eu.awaitWhole();
        assertThat(eu.ask("SET", "alone", "1")).isEqualTo("OK");
        assertThat(granary("following", eu.address()).out()).contains("follows no server");
    }

    private String metricsOfUs() throws IOException {
        assertThat(us.ask(us.runner(), "CONFIG", "SET", "metrics-port", METRICS_PORT)).isEqualTo("OK");
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), METRICS_PORT)) {
            socket.getOutputStream().write("GET /metrics HTTP/1.0\r\n\r\n".getBytes(US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), US_ASCII);
        }
    }

    @Simulated
    void aClusterWithKeysOrTheSameClusterBecomesNoStandby() {
        start(new Shape(2, 0), new Shape(1, 0));
        Run itself = eu.granary("follow", eu.address(), eu.address(), "--standby");
        assertThat(itself.err()).contains("cannot be its own standby");
        us.askStandalone(us.runner(), "SET", "own", "1");
        assertThat(us.granary("follow", eu.address(), us.address(), "--standby").err()).contains("has keys already");
        us.askStandalone(us.runner(), "DEL", "own");
        assertThat(us.ask(us.runner(), "CLUSTER", "FOLLOW", "PAIR", "127.0.0.1", eu.runner().port(), "STANDBY", "127.0.0.1",
                eu.runner().port()))
                .contains("finds another cluster");
        assertThat(us.ask("SET", "key", "1")).isEqualTo("OK");
        soon(() -> assertThat(eu.ask("SET", "key", "1")).isEqualTo("OK"));
    }

    @Simulated
    void aRestartedNodeNeedsAnActiveNodeTheStandbyOrTheOperator() {
        pair(new Shape(2, 0), new Shape(1, 0));
        line.cut();
        eu.runner().kill(false);
        eu.start();
        eu.awaitWhole();
        soon(() -> assertThat(eu.askStandalone(eu.runner(), "SET", "key", "1")).isEqualTo("OK"));

        restartEu();
        line.heal();
        assertFollows("confirmed");

        line.cut();
        restartEu();
        assertThat(eu.granary("following", eu.address()).err()).contains("--open");
        assertThat(eu.granary("following", eu.address(), "--open").code()).isZero();
        assertThat(eu.ask("SET", "a", "1")).isEqualTo("OK");
        assertThat(eu.ask("SET", "b", "1")).isEqualTo("OK");
    }

    private void restartEu() {
        eu.losePower();
        eu.start();
        eu.awaitWhole();
        Pause.ms(3000);
        assertThat(eu.ask("SET", "a", "1")).startsWith(UNCONFIRMED);
        assertThat(eu.ask("SET", "b", "1")).startsWith(UNCONFIRMED);
    }

    @Simulated
    void aRenewalMakesNoCopyAndANewStandbyReplacesALostOne() {
        pair(new Shape(2, 0), new Shape(1, 0));
        SimulatedServer other = eu.owner(16383);
        assertThat(eu.granary("follow", us.address(), eu.address(), "--standby").err()).contains("Name the active site first");
        assertThat(granary("follow", other.address(), us.address(), "--standby").out()).contains("new addresses");
        line.reset();
        assertFollows("renewed");
        assertThat(us.ask("SET", "key", "1")).endsWith(other.address());
        assertThat(eu.sum("stats", "sync_full")).isEqualTo(2);

        us.returnEmpty();
        // the active site polls its standby once a second, and accepts another one only when it has missed it
        soon(() -> assertThat(eu.ask("INFO", "following")).containsPattern("site_other_state:(silent|none)"));
        granary("follow", eu.address(), us.address(), "--standby");
        assertFollows("replaced");
    }

    @Simulated
    void aStandbyTakesNothingFromANewClusterAtTheAddressOfTheActiveSite() {
        pair(new Shape(1, 0), new Shape(1, 0));
        Map<String, String> kept = us.contents();
        eu.returnEmpty();
        eu.ask("SET", "foreign", "1");
        assertThat(us.granary("follow", eu.address(), us.address(), "--standby").err()).contains("does not belong to the pair");
        Pause.ms(5000);
        granary("take-over", us.address(), "--lost", "--yes");
        assertThat(us.contents()).isEqualTo(kept);
        assertThat(eu.ask("SET", "foreign", "2")).isEqualTo("OK");
    }
}
