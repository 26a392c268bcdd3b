package io.granary.tools.move;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.persistence.RdbOrigin;
import io.granary.persistence.rdb.RdbWriter;
import io.granary.slots.SlotSet;
import io.granary.tools.backup.Backup;
import io.granary.tools.backup.KeyChoice;
import io.granary.tools.backup.PresentKeys;
import io.granary.tools.backup.Restoration;
import io.granary.tools.client.Access;
import io.granary.tools.cluster.Links;
import io.granary.tools.cluster.MemoryCheck;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.SlotMove;
import io.granary.tools.cluster.StrayKeys;
import io.granary.tools.cluster.Survey;
import io.granary.tools.plan.Move;
import io.granary.tools.plan.Plan;
import io.granary.tools.plan.SlotCosts;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A slot takes the keys of all its databases along, or stays where it is. */
@Tag("system")
final class SeveralDatabasesTest {

    private static final Access ACCESS = Access.within(10_000);
    private static final int SLOT = 7;
    private static final int KEYS = 25;

    private TwoDatabases source;
    private TwoDatabases target;

    private Survey start(int databasesOfTheTarget) throws IOException {
        List<TwoDatabases> nodes = TwoDatabases.cluster(SLOT, databasesOfTheTarget);
        source = nodes.getFirst();
        target = nodes.getLast();
        for (int database = 0; database < 2; database++) {
            for (int i = 0; i < KEYS; i++) {
                source.keys(database).add("key " + i + " of " + database);
            }
        }
        return Survey.of(List.of(source.address(), target.address()), ACCESS);
    }

    @AfterEach
    void stop() {
        source.close();
        target.close();
    }

    private PlanRun run(Survey survey) throws IOException {
        Plan plan = new Plan(List.of(new Move(source.id(), target.id(), SlotSet.of(SLOT))));
        return new PlanRun(survey, plan, ACCESS, new MoveStyle(true, 10, 10_000, false), SlotCosts.equal());
    }

    private void assertMoved() {
        assertThat(target.ownsSlot()).isTrue();
        assertThat(source.ownsSlot()).isFalse();
        for (int database = 0; database < 2; database++) {
            int own = database;
            assertThat(source.keys(database)).isEmpty();
            assertThat(target.keys(database)).containsExactlyInAnyOrderElementsOf(
                    IntStream.range(0, KEYS).mapToObj(i -> "key " + i + " of " + own).toList());
        }
    }

    @Test
    void allOfThemMoveWithAPlan() throws IOException {
        run(start(2)).run();
        assertMoved();
    }

    /** As {@code granary fix} does it. */
    @Test
    void allOfThemMoveWithOneSlot() throws IOException {
        Survey survey = start(2);
        try (Links links = new Links(ACCESS)) {
            long moved = new SlotMove(links, survey, SlotMove.Style.USUAL)
                    .move(SLOT, survey.find(source.id()).orElseThrow(), survey.find(target.id()).orElseThrow());
            assertThat(moved).isEqualTo(2 * KEYS);
        }
        assertMoved();
    }

    @Test
    void aTargetWithFewerDatabasesIsRefusedBeforeAnythingMoves() throws IOException {
        PlanRun run = run(start(1));
        assertThatThrownBy(run::run).isInstanceOf(IOException.class)
                .hasMessageContaining("has keys in database 1").hasMessageContaining("cluster-databases");
        assertThat(source.ownsSlot()).isTrue();
        assertThat(target.keys(0)).isEmpty();
        assertThat(source.keys(0)).hasSize(KEYS);
    }

    /** A backup has one file for all databases of a primary. */
    private static Path backup(Path folder, int... databases) throws IOException {
        Path file = folder.resolve("redis-node-1.rdb");
        try (Arena arena = Arena.ofConfined(); RdbWriter writer = new RdbWriter(
                FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE), RdbWriter.VERSION_MIN, false, true)) {
            writer.begin(new RdbOrigin("9.0.0", 0, 0, null, false));
            // not in order, as keys come from slot to slot
            for (int database : databases) {
                writer.select(database);
                for (int i = 0; i < KEYS; i++) {
                    MemorySegment key = arena.allocateFrom("restored " + i + " of " + database);
                    writer.string(key, 0, key.byteSize() - 1, key, 0, 1, -1);
                }
            }
            writer.end();
        }
        return file;
    }

    @Test
    void keysOfABackupReturnToTheirDatabase(@TempDir Path folder) throws IOException {
        Survey survey = start(2);
        source.keys(0).clear();
        source.keys(1).clear();
        Restoration restoration = new Restoration(survey, ACCESS, KeyChoice.ALL, PresentKeys.REPLACED,
                MemoryCheck.allowingAll(survey, ACCESS));
        restoration.run(List.of(new Backup.Part(backup(folder, 1, 0, 1), SlotSet.ALL, false)));
        assertThat(restoration.keys()).isEqualTo(3 * KEYS);
        for (int database = 0; database < 2; database++) {
            int own = database;
            assertThat(source.keys(database)).hasSize(KEYS).allMatch(key -> key.endsWith(" of " + own));
        }
    }

    @Test
    void keysOfADatabaseThatTheClusterLacksAreNamed(@TempDir Path folder) throws IOException {
        Survey survey = start(2);
        Restoration restoration = new Restoration(survey, ACCESS, KeyChoice.ALL, PresentKeys.REPLACED,
                MemoryCheck.allowingAll(survey, ACCESS));
        restoration.run(List.of(new Backup.Part(backup(folder, 2), SlotSet.ALL, false)));
        assertThat(restoration.refusals().values()).isEqualTo(KEYS);
        assertThat(restoration.refusals().named()).isNotEmpty().allMatch(key -> key.contains("the cluster has no database 2"));
    }

    @Test
    void allOfThemCount() throws IOException {
        Survey survey = start(2);
        NodeReport owner = survey.find(source.id()).orElseThrow();
        assertThat(owner.keys()).isEqualTo(2 * KEYS);
        assertThat(StrayKeys.counts(owner, SlotSet.ALL, ACCESS)[SLOT]).isEqualTo(2 * KEYS);
    }
}
