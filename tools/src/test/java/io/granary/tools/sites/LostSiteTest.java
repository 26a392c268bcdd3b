package io.granary.tools.sites;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.slots.Slot;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;

/** {@code take-over --lost} states its loss, and the old site is closed when it hears of it. */
@Tag("system")
class LostSiteTest extends TwoSites {

    private static final int KEYS = 20;
    private static final int SLOW_BYTES_PER_SECOND = 20_000;

    private void pair(Shape ofEu, Shape ofUs, String... directives) {
        start(ofEu, ofUs, directives);
        write("copied");
        granary("follow", eu.address(), us.address(), "--standby");
    }

    private void write(String prefix) {
        IntStream.range(0, KEYS).forEach(i -> assertThat(eu.ask("SET", prefix + ":" + i, i)).isEqualTo("OK"));
    }

    private long completeUpTo() throws IOException {
        return new ObjectMapper().readTree(us.ask(us.runner(), "CLUSTER", "FOLLOW", "STATUS")).at("/pair/completeUpTo").asLong();
    }

    /** Returns a time up to which the standby is complete, and that is after all writes. */
    private long awaitComplete() {
        long nowMs = System.currentTimeMillis();
        soon(() -> assertThat(completeUpTo()).isGreaterThan(nowMs));
        return nowMs;
    }

    @Simulated
    void aSiteThatIsCutOffWritesUntilItHearsOfTheTakeOver() throws IOException {
        pair(new Shape(2, 0), new Shape(1, 0));
        Run refused = us.granary("take-over", us.address(), "--lost");
        assertThat(refused.code()).isNotZero();
        assertThat(refused.err()).contains(eu.address() + " works");
        assertThat(us.ask(us.runner(), "CLUSTER", "FOLLOW", "LOST", "INCOMPLETE")).contains("works");
        write("sent");
        long writtenMs = awaitComplete();
        Map<String, String> sent = eu.contents();
        line.cut();
        long cutMs = System.currentTimeMillis();
        write("surplus");

        Run run = us.granary("take-over", us.address(), "--lost", "--json");
        assertThat(run.code()).as(run.err()).isZero();
        assertThat(run.err()).containsSubsequence("This site is complete up to", "only cut off", "Take over from");
        assertThat(new ObjectMapper().readTree(run.out()).path("completeUpTo").asLong()).isBetween(writtenMs, cutMs);
        assertThat(us.contents()).isEqualTo(sent);
        assertThat(us.ask("SET", "new", "1")).isEqualTo("OK");
        assertThat(eu.ask("SET", "late", "1")).isEqualTo("OK");

        line.heal();
        for (SimulatedServer primary : eu.primaries()) {
            soon(() -> assertThat(eu.askStandalone(primary, "SET", "late", "2"))
                    .isEqualTo("READONLY This site is closed. Write to " + us.address()));
        }
        assertThat(eu.ask("GET", "surplus:1")).isEqualTo("1");
        assertThat(eu.granary("following", eu.address(), "--open").code()).isNotZero();
    }

    @Simulated
    void aRunnerThatHasNeverReachedTheOldSiteKnowsTheTimeAndTheOldSiteReturnsClosed() throws IOException {
        pair(new Shape(2, 0), new Shape(2, 0), "--appendonly", "yes", "--appendfsync", "always");
        write("sent");
        long writtenMs = awaitComplete();
        Map<String, String> sent = eu.contents();
        eu.losePower();
        us.losePower();
        us.start();
        us.awaitWhole();
        Run run = granary("take-over", us.address(), "--lost", "--yes", "--json");
        assertThat(new ObjectMapper().readTree(run.out()).path("completeUpTo").asLong()).isGreaterThan(writtenMs);
        assertThat(us.contents()).isEqualTo(sent);

        line.cut();
        eu.start();
        eu.awaitWhole();
        assertThat(eu.ask("SET", "late", "1")).startsWith("CLUSTERDOWN This site has restarted");
        line.heal();
        soon(() -> {
            String reply = eu.ask("SET", "late", "1");
            assertThat(reply).startsWith("READONLY This site is closed");
        });
        assertThat(eu.contents()).isEqualTo(sent);
    }

    /** The runner has begun to connect as a standby, and reaches the old site after the take-over. */
    @Simulated
    void aQuestionFromBeforeTheTakeOverConfirmsNoNodeThatHasRestarted() {
        pair(new Shape(1, 0), new Shape(1, 0), "--appendonly", "yes");
        awaitComplete();
        eu.losePower();
        line.delayMs(200);
        Pause.ms(3000);
        granary("take-over", us.address(), "--lost", "--yes");
        eu.start();
        soon(() -> assertThat(eu.ask("SET", "late", "1")).startsWith("READONLY This site is closed"));
        assertThat(eu.ask("EXISTS", "late")).isEqualTo("0");
    }

    @Simulated
    void theOperatorLearnsThatAPartOfTheOtherSiteAcceptsWrites() {
        pair(new Shape(3, 0), new Shape(1, 0), "--cluster-require-full-coverage", "no");
        eu.owner(16383).kill(true);
        assertThat(granary("take-over", us.address(), "--lost", "--yes").err())
                .containsPattern("answers, and accepts writes for 109\\d\\d slots");
        soon(() -> assertThat(eu.askStandalone(eu.servers().getFirst(), "SET", "late", "1")).startsWith("READONLY This site is closed"));
    }

    /** Takes 20 seconds on a slow line, also with compression. */
    private void writeLargeValue(String key) {
        byte[] bytes = new byte[20 * SLOW_BYTES_PER_SECOND];
        new Random(1).nextBytes(bytes);
        assertThat(eu.ask("SET", key, HexFormat.of().formatHex(bytes))).isEqualTo("OK");
    }

    @Simulated
    void aFirstCopyThatHasNotArrivedIsIncomplete() {
        start(new Shape(2, 0), new Shape(1, 0));
        writeLargeValue("a");
        // the line has one queue, so the snapshot of the other shard must enter it first
        eu.ask(eu.owner(16383), "CONFIG", "SET", "rdb-key-save-delay", 2_000_000);
        line.bytesPerSecond(SLOW_BYTES_PER_SECOND);
        assertThat(us.ask(us.runner(), "CLUSTER", "FOLLOW", "PAIR", "127.0.0.1", eu.runner().port(), "STANDBY", "127.0.0.1",
                us.runner().port()))
                .isEqualTo("OK");
        Pause.ms(10_000);
        eu.losePower();
        assertThat(us.granary("take-over", us.address(), "--lost").err()).contains("8192-16383 may lack keys");
        assertThat(us.granary("take-over", us.address(), "--lost", "--incomplete").err()).contains("was never complete");
    }

    @Simulated
    void aSlotThatHasMovedKeepsItsKeysAndHoldsTheTimeBackUntilItsCopyArrives() throws IOException {
        pair(new Shape(2, 0), new Shape(1, 0));
        writeLargeValue("a");
        awaitComplete();
        Map<String, String> sent = eu.contents();
        line.bytesPerSecond(SLOW_BYTES_PER_SECOND);
        eu.moveSlot(Slot.of("a".getBytes(StandardCharsets.US_ASCII)), eu.runner());
        long movedMs = System.currentTimeMillis();
        assertThat(eu.ask("SET", "{a}unsent", "1")).isEqualTo("OK");
        Pause.ms(5000);
        eu.losePower();
        Run run = granary("take-over", us.address(), "--lost", "--yes", "--json");
        assertThat(new ObjectMapper().readTree(run.out()).path("completeUpTo").asLong()).isBetween(movedMs - 3000, movedMs);
        assertThat(us.contents()).isEqualTo(sent);
    }

    @Simulated
    void theSlotsOfAnOwnerThatHasLostChangesAreNamed() {
        pair(new Shape(1, 0), new Shape(2, 0), "--appendonly", "no");
        SimulatedServer second = us.owner(16383);
        assertThat(us.ask(second, "SAVE")).isEqualTo("OK");
        write("sent");
        awaitComplete();
        eu.losePower();
        us.ask(us.runner(), "SAVE");
        us.losePower();
        us.start();
        us.awaitWhole();

        Run refused = us.granary("take-over", us.address(), "--lost");
        assertThat(refused.code()).isNotZero();
        assertThat(refused.err()).contains("slots 8192-16383 may lack keys", "--incomplete");
        assertThat(us.ask(us.runner(), "CLUSTER", "FOLLOW", "LOST", "COMPLETE")).isEqualTo("ERR These slots may lack keys: 8192-16383");
        assertThat(us.ask("SET", "new", "1")).startsWith("READONLY");
        assertThat(granary("take-over", us.address(), "--lost", "--incomplete", "--yes").out()).contains("except for slots 8192-16383");
        assertThat(us.ask("SET", "new", "1")).isEqualTo("OK");
    }
}
