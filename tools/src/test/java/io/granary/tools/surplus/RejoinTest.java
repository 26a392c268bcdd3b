package io.granary.tools.surplus;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.slots.kit.Connection;
import io.granary.slots.transcript.SampleValues;
import io.granary.tools.granary.Run;
import io.granary.tools.sites.Shape;
import io.granary.tools.sites.Site;
import io.granary.tools.sites.TwoSites;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;

/** Each write that the old site has acknowledged is at the new one or in the surplus, unless {@code rejoin} reports a gap. */
@Tag("system")
class RejoinTest extends TwoSites {

    private static final String[] DURABLE = {"--appendonly", "yes", "--appendfsync", "always"};
    /** The first of two shards has the one key, and the second the other. */
    private static final String LOW = "b";
    private static final String HIGH = "a";
    private static final List<String> BOTH_CHANGED = List.of("changed\t0\t\"a\"", "changed\t0\t\"b\"");

    private void pair(Shape ofEu, String... directives) {
        start(ofEu, new Shape(1, 0), directives);
        granary("follow", eu.address(), us.address(), "--standby");
        Stream.of(LOW, HIGH, "kept", "doomed", "{a}old").forEach(key -> eu.ask("SET", key, "arrived"));
        awaitCopy(us, eu);
    }

    private static void awaitCopy(Site standby, Site active) {
        soon(() -> assertThat(standby.contents()).isEqualTo(active.contents()));
        soon(() -> assertThat(Run.of("check", standby.address()).code()).isZero());
    }

    private void writeDuringACut() {
        line.cut();
        Stream.of(LOW, HIGH).forEach(key -> assertThat(eu.ask("SET", key, "surplus")).isEqualTo("OK"));
    }

    private void takeOver() {
        granary("take-over", us.address(), "--lost", "--yes");
        line.heal();
        soon(() -> assertThat(eu.running()).allMatch(node -> eu.ask(node, "INFO", "following").contains("site_state:closed")));
    }

    private Path surplus() {
        return folder.resolve("surplus");
    }

    private Run rejoin(int code) {
        return Run.expecting(code, "rejoin", eu.address(), "--surplus", surplus().toString(), "--yes", "--json", "--timeout", "10");
    }

    private List<String> listed() throws IOException {
        return Files.readAllLines(surplus().resolve("keys.txt"));
    }

    private static SlotSet gaps(Run rejoin, boolean lost) throws IOException {
        SlotSet slots = SlotSet.EMPTY;
        for (JsonNode gap : rejoin.json().path("gaps")) {
            slots = gap.path("lost").asBoolean() == lost ? slots.plus(SlotSet.parse(gap.path("slots").asText())) : slots;
        }
        return slots;
    }

    private static int slot(String key) {
        return Slot.of(key.getBytes(UTF_8));
    }

    /** Restores a backup beside the keys of the active site, and reads a key of it. */
    private String saved(Path backup, String key) {
        granary("restore", us.address(), backup.toString(), "--prefix", "saved:", "--replace");
        return us.ask("GET", "saved:" + key);
    }

    @Simulated
    void theSurplusHasExactlyTheKeysWhoseChangesHaveNotArrived() throws IOException {
        pair(new Shape(2, 1));
        SimulatedServer first = eu.runner();
        eu.askStandalone(first, "SET", "alone", "arrived");
        soon(() -> assertThat(us.askStandalone(us.runner(), "GET", "alone")).isEqualTo("arrived"));
        line.cut();
        // the log selects no database for this change
        eu.askStandalone(first, "APPEND", "alone", " and more");
        writeDuringACut();
        eu.ask("DEL", "doomed");
        eu.ask("RENAME", "{a}old", "{a}new");
        eu.ask("COPY", "kept", "{kept}copy");
        eu.ask("HSET", "two\nlines", "field", "value");
        eu.ask(first, "EVAL", "redis.call('RPUSH', KEYS[1], 1) redis.call('EXPIRE', KEYS[1], 9999)", 1, "{b}list");
        takeOver();
        us.ask("SET", LOW, "of the new site");

        Run rejoin = rejoin(0);
        assertThat(rejoin.json().path("gaps")).isEmpty();
        assertThat(listed()).containsExactlyInAnyOrder("changed\t0\t\"a\"", "changed\t0\t\"b\"", "deleted\t0\t\"doomed\"",
                "deleted\t0\t\"{a}old\"", "changed\t0\t\"{a}new\"", "changed\t0\t\"{kept}copy\"", "changed\t0\t\"two\\nlines\"",
                "changed\t0\t\"{b}list\"", "changed\tstandalone-1/0\t\"alone\"");
        awaitCopy(eu, us);
        assertThat(eu.ask("GET", LOW)).isEqualTo("of the new site");
        assertThat(eu.askStandalone(first, "GET", "alone")).isEqualTo("arrived");

        assertThat(granary("restore", us.address(), surplus().toString(), "--replace").out()).contains("Restored 7 keys");
        assertThat(us.ask("GET", LOW)).isEqualTo("surplus");
        assertThat(Long.parseLong(us.ask("TTL", "{b}list"))).isPositive();
        assertThat(us.askStandalone(us.runner(), "GET", "alone")).isEqualTo("arrived and more");
    }

    @Simulated
    @Tag("soak")
    void aValueOfEveryTypeComesBack() throws IOException {
        pair(new Shape(1, 0), "--cluster-databases", "2", "--repl-backlog-size", "100mb");
        line.cut();
        List<Map<String, String>> expected = new ArrayList<>();
        for (String database : List.of("0", "1")) {
            try (Connection client = eu.connect(eu.runner().port())) {
                client.ask("SELECT", database);
                SampleValues.fill(client, "");
                SampleValues.fillTypesOfRedis8(client, "");
                SampleValues.fillSketches(client, "");
                expected.add(SampleValues.digests(client));
            }
        }
        takeOver();

        assertThat(rejoin(0).json().path("gaps")).isEmpty();
        granary("restore", us.address(), surplus().toString(), "--replace");
        for (int database = 0; database < expected.size(); database++) {
            try (Connection client = us.connect(us.runner().port())) {
                client.ask("SELECT", Integer.toString(database));
                assertThat(SampleValues.digests(client)).isEqualTo(expected.get(database));
            }
        }
    }

    @Simulated
    void aUserAndAFunctionAreOnlyInTheBackupOfTheSite() {
        pair(new Shape(1, 0));
        line.cut();
        eu.ask(eu.runner(), "ACL", "SETUSER", "late");
        eu.ask(eu.runner(), "FUNCTION", "LOAD", "#!lua name=late\nredis.register_function('late', function() return 'saved' end)");
        takeOver();

        assertThat(granary("rejoin", eu.address(), "--surplus", surplus().toString(), "--yes").out())
                .contains("users, functions", "not listed");
        granary("restore", us.address(), surplus().resolve("site").toString(), "--replace");
        assertThat(us.ask(us.runner(), "ACL", "USERS")).contains("late");
        assertThat(us.ask(us.runner(), "FCALL", "late", 0)).isEqualTo("saved");
        us.ask("SET", "afterwards", "value");
        awaitCopy(eu, us);
    }

    @Simulated
    @Tag("soak")
    void theAppendOnlyFileKeepsTheSurplusThroughALossOfPower() throws IOException {
        pair(new Shape(2, 0), DURABLE);
        writeDuringACut();
        eu.losePower();
        eu.start();
        eu.awaitWhole();
        takeOver();

        assertThat(gaps(rejoin(0), false)).isEqualTo(SlotSet.EMPTY);
        assertThat(listed()).containsExactlyInAnyOrderElementsOf(BOTH_CHANGED);
        assertThat(saved(surplus(), HIGH)).isEqualTo("surplus");
    }

    @Simulated
    void theSurplusSurvivesTwoFailovers() throws IOException {
        pair(new Shape(2, 1));
        writeDuringACut();
        eu.failOver(eu.replicasOf(eu.runner()).getFirst());
        eu.ask("SET", "{b}later", "surplus");
        eu.failOver(eu.replicasOf(eu.runner()).getFirst());
        takeOver();

        assertThat(gaps(rejoin(0), false)).isEqualTo(SlotSet.EMPTY);
        assertThat(listed()).hasSize(3).containsAll(BOTH_CHANGED).contains("changed\t0\t\"{b}later\"");
    }

    @Simulated
    void aBacklogThatIsTooShortIsAGap() throws IOException {
        pair(new Shape(2, 0), "--repl-backlog-size", "16kb");
        writeDuringACut();
        IntStream.range(0, 30).forEach(_ -> eu.ask("SET", "{b}large", "x".repeat(100_000)));
        takeOver();

        Run rejoin = rejoin(0);
        assertThat(gaps(rejoin, false)).isEqualTo(SlotSet.parse("0-8191"));
        assertThat(rejoin.err()).contains("repl-backlog-size is too small");
        assertThat(listed()).containsExactly("changed\t0\t\"a\"");
        assertThat(saved(surplus().resolve("site"), LOW)).isEqualTo("surplus");
    }

    @Simulated
    void slotsThatHaveMovedAndAFlushAreGaps() throws IOException {
        pair(new Shape(2, 0));
        writeDuringACut();
        SimulatedServer second = eu.owner(slot(HIGH));
        eu.moveSlot(slot(HIGH), eu.runner());
        eu.moveSlot(slot("kept"), eu.owner(slot("kept")) == second ? eu.runner() : second);
        eu.ask("DEL", "kept");
        eu.moveSlot(slot("kept"), eu.owner(slot("kept")) == second ? eu.runner() : second);
        eu.askStandalone(eu.runner(), "SET", "alone", "surplus");
        eu.askStandalone(eu.runner(), "FLUSHALL");
        takeOver();

        assertThat(gaps(rejoin(0), false)).isEqualTo(SlotSet.of(IntStream.of(0, slot(HIGH), slot("kept"))));
        assertThat(listed()).contains("changed\t0\t\"b\"", "deleted\tstandalone-1/0\t\"alone\"");
        assertThat(saved(surplus().resolve("site"), HIGH)).isEqualTo("surplus");
    }

    @Simulated
    @Tag("soak")
    void aShardThatIsLostForGoodIsAGap() throws IOException {
        pair(new Shape(3, 0));
        writeDuringACut();
        SimulatedServer lost = eu.owner(slot(HIGH));
        lost.kill(false);
        takeOver();
        assertThat(rejoin(3).err()).contains(lost.address() + " does not answer");
        Pause.ms(5L * Site.NODE_TIMEOUT_MS);
        Run.of("fix", eu.address(), "--fix-with-unreachable-primaries", "--yes", "--timeout", "5");
        granary("del-node", eu.address(), lost.address());

        assertThat(gaps(rejoin(0), false)).isEqualTo(SlotSet.parse("10922-16383"));
        assertThat(listed()).containsExactly("changed\t0\t\"b\"");
        awaitCopy(eu, us);
    }

    @Simulated
    void aRestartWithoutFilesIsAGap() throws IOException {
        pair(new Shape(1, 0), "--save", "");
        writeDuringACut();
        eu.losePower();
        eu.start();
        eu.awaitWhole();
        takeOver();

        assertThat(gaps(rejoin(0), true)).isEqualTo(SlotSet.ALL);
        awaitCopy(eu, us);
    }

    @Simulated
    void aRepetitionKeepsTheSurplusThatTheSiteHasLostSince() throws IOException {
        pair(new Shape(2, 0), "--save", "");
        writeDuringACut();
        takeOver();
        line.cut();
        Pause.ms(5000);
        assertThat(rejoin(3).err()).contains("this site stays closed", "The surplus is saved");
        eu.losePower();
        eu.start();
        eu.awaitWhole();
        line.heal();

        for (int repetition = 0; repetition < 2; repetition++) {
            assertThat(rejoin(0).json().path("gaps")).isEmpty();
            awaitCopy(eu, us);
        }
        assertThat(listed()).containsExactlyInAnyOrderElementsOf(BOTH_CHANGED);
        assertThat(saved(surplus(), LOW)).isEqualTo("surplus");
    }

    /** The command runs at the other site, so that the loss of power hits any step. */
    @Simulated
    void aLossOfPowerInterruptsIt() throws IOException, InterruptedException {
        pair(new Shape(2, 0), DURABLE);
        writeDuringACut();
        takeOver();
        int afterMs = new SplittableRandom(Simulation.seed()).nextInt(3000);
        Thread blackout = Thread.startVirtualThread(() -> {
            Pause.ms(afterMs);
            eu.losePower();
        });
        Simulation.count("an interruption",
                us.granary("rejoin", eu.address(), "--surplus", surplus().toString(), "--timeout", "4").code() != 0);
        blackout.join();
        eu.start();
        eu.awaitWhole();

        assertThat(gaps(rejoin(0), false)).isEqualTo(SlotSet.EMPTY);
        awaitCopy(eu, us);
        assertThat(listed()).containsExactlyInAnyOrderElementsOf(BOTH_CHANGED);
        assertThat(saved(surplus(), HIGH)).isEqualTo("surplus");
    }

    @Simulated
    void noOtherSurplusOrBackupIsOverwrittenAndNoDamagedOneIsTrusted() throws IOException {
        pair(new Shape(1, 0));
        assertThat(rejoin(1).err()).contains("this site is active");
        assertThat(Run.expecting(1, "rejoin", us.address(), "--surplus", surplus().toString()).err()).contains("is the standby of");
        writeDuringACut();
        takeOver();
        String backup = folder.resolve("backup").toString();
        granary("backup", us.address(), backup);
        assertThat(Run.expecting(1, "rejoin", eu.address(), "--surplus", backup, "--yes").err()).contains("holds another backup");
        rejoin(0);
        awaitCopy(eu, us);

        line.cut();
        us.ask("SET", "second", "surplus");
        granary("take-over", eu.address(), "--lost", "--yes");
        soon(() -> assertThat(eu.ask("SET", "third", "value")).isEqualTo("OK"));
        line.heal();
        soon(() -> assertThat(us.ask("SET", "second", "surplus")).startsWith("READONLY"));
        assertThat(Run.expecting(1, "rejoin", us.address(), "--surplus", surplus().toString(), "--yes").err())
                .contains("another take-over");
        assertThat(listed()).containsExactlyInAnyOrderElementsOf(BOTH_CHANGED);

        line.cut();
        Pause.ms(5000);
        Path second = folder.resolve("second");
        Run.expecting(3, "rejoin", us.address(), "--surplus", second.toString(), "--yes", "--timeout", "2");
        line.heal();
        Files.delete(second.resolve("site").resolve("nodes.json"));
        assertThat(Run.expecting(1, "rejoin", us.address(), "--surplus", second.toString(), "--yes").err()).contains("no longer holds");
        assertThat(us.ask("GET", "second")).isEqualTo("surplus");
    }
}
