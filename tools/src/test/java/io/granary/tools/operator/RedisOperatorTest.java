package io.granary.tools.operator;

import static io.granary.tools.operator.Action.LONG_REST;
import static io.granary.tools.operator.Action.Role.oldestReplica;
import static io.granary.tools.operator.Action.Role.primary;
import static io.granary.tools.operator.Action.any;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.Plays;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.tools.operator.Action.AddReplica;
import io.granary.tools.operator.Action.AddShard;
import io.granary.tools.operator.Action.BusyReplica;
import io.granary.tools.operator.Action.Ending;
import io.granary.tools.operator.Action.InterruptedReshard;
import io.granary.tools.operator.Action.LoseDirectory;
import io.granary.tools.operator.Action.LoseMachine;
import io.granary.tools.operator.Action.RestartAll;
import io.granary.tools.operator.Action.Role;
import io.granary.tools.operator.Action.SwitchOff;
import io.granary.tools.operator.CountingCluster.Plan;
import io.granary.tools.operator.DifferentialOracle.Step;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** With the habits of a Redis operator, strong consistency gives no wrong reply, and stops a shard only if it could lose a write. */
@Tag("system")
class RedisOperatorTest {

    private static final int OPERATIONS_MAX = 5;
    private static final String SIX_MACHINES = "ab cd ef";
    private static final int NODE_TIMEOUT_MS = 2000;

    @TempDir
    private Path folders;
    private RandomGenerator random;

    @BeforeEach
    void seed() {
        random = new SplittableRandom(Simulation.seed());
    }

    @Simulated(seeds = 4)
    void anyStory() throws IOException {
        Plays.preemptInSomePlays();
        Plan plan = anyPlan();
        Stream<Action> operations = Stream.generate(() -> Action.random(random, plan.nodeTimeoutMs()))
                .limit(random.nextInt(2, OPERATIONS_MAX + 1)).flatMap(actions -> actions);
        List<Step> story = steps(Stream.concat(Stream.of(LONG_REST), operations).toList());
        List<String> waits = new DifferentialOracle(folders, plan).play(Simulation.steps(story));

        Simulation.count("a story without a wait", waits.isEmpty());
        Simulation.count("a write at risk", waits.stream().anyMatch(wait -> wait.contains("may have it")));
        Simulation.count("a lost majority", waits.stream().anyMatch(wait -> wait.contains("no majority")));
    }

    @Simulated(seeds = 3)
    void fixFinishesAnInterruptedReshard() throws IOException {
        Plays.preemptInSomePlays();
        assertThat(play(anyPlan(), InterruptedReshard.random(random))).as("waits").isEmpty();
    }

    @Simulated
    void aReplacedNodeDoesNotBlockARestart() throws IOException {
        requireNoWait(Persistence.SNAPSHOTS, new LoseDirectory(oldestReplica(0)), LONG_REST,
                new RestartAll(Ending.SHUTDOWN, List.of(), false));
    }

    @Simulated(seeds = 2)
    void oneNodeSpreadsTheNewAddressesOfAll() throws IOException {
        requireNoWait(Persistence.SNAPSHOTS, new RestartAll(Ending.SHUTDOWN, List.of(), true));
    }

    @Simulated
    void aRestartedClusterServesWithoutOneReplica() throws IOException {
        requireNoWait(Persistence.ALWAYS, new RestartAll(Ending.SHUTDOWN, List.of(oldestReplica(0)), false));
    }

    @Simulated
    void aRestartedClusterServesWithoutOnePrimary() throws IOException {
        requireNoWait(Persistence.SNAPSHOTS, new RestartAll(Ending.SHUTDOWN, List.of(primary(0)), false));
    }

    @Simulated
    void aRestartedPrimaryServesWithoutItsTwoReplicas() throws IOException {
        requireNoWait(Persistence.SNAPSHOTS, new AddReplica(0, false), LONG_REST,
                new RestartAll(Ending.SHUTDOWN, List.of(oldestReplica(0), new Role(0, 2)), false));
    }

    @Simulated
    void aShardFailsOverAfterItsOldReplicaWasSwitchedOff() throws IOException {
        requireNoWait(Persistence.SNAPSHOTS, new AddReplica(0, false), LONG_REST, new SwitchOff(oldestReplica(0), Ending.SHUTDOWN),
                LONG_REST, new SwitchOff(primary(0), Ending.KILL));
    }

    @Simulated
    void aReplicaBesideItsPrimaryDoesNotCostTheFailover() throws IOException {
        requireNoWait(Persistence.SNAPSHOTS, new AddReplica(0, true), LONG_REST, new LoseMachine(primary(0)));
    }

    @Simulated
    void theOnlyReplicaOnAnotherMachineDoesNotMigrate() throws IOException {
        requireNoWait(Persistence.SNAPSHOTS, new AddReplica(0, true), new SwitchOff(oldestReplica(1), Ending.KILL), LONG_REST, LONG_REST,
                LONG_REST, new LoseMachine(primary(0)));
    }

    @Simulated
    void aPrimaryWithoutAReplicaDoesNotWaitForTheReplicaOfAnother() throws IOException {
        requireNoWait(Persistence.ALWAYS, new AddShard(false), new RestartAll(Ending.KILL, List.of(oldestReplica(0)), false));
    }

    @Simulated
    void aBusyReplicaStallsItsShardNoLongerThanASilentOne() throws IOException {
        assertThat(play(new Plan(SIX_MACHINES, Persistence.SNAPSHOTS, 15_000, true), new BusyReplica(0, 3500))).isEmpty();
    }

    @Simulated
    void aReplicaThatHasMissedWritesWaitsForItsPrimary() throws IOException {
        assertThat(play(new Plan(SIX_MACHINES, Persistence.ALWAYS, NODE_TIMEOUT_MS, true), new SwitchOff(oldestReplica(0), Ending.KILL),
                new SwitchOff(primary(0), Ending.KILL))).singleElement().asString().contains("INCR", "alone");
    }

    @Simulated
    void twoWaitingPrimariesDoNotStopTheThirdShard() throws IOException {
        assertThat(play(new Plan(SIX_MACHINES, Persistence.SNAPSHOTS, NODE_TIMEOUT_MS, false), new SwitchOff(oldestReplica(0), Ending.KILL),
                new SwitchOff(oldestReplica(2), Ending.KILL), LONG_REST, new RestartAll(Ending.KILL, List.of(), true)))
                .hasSize(2).allMatch(wait -> wait.contains("may have it"));
    }

    private Plan anyPlan() {
        return new Plan(any(random, SIX_MACHINES, SIX_MACHINES, SIX_MACHINES, "ab bc ca", "ab bc ca", "abc bca cab", "a b c"),
                any(random, Persistence.values()), any(random, 1000, 1000, 2000, 2000, 2000, 5000, 15_000), random.nextBoolean());
    }

    private void requireNoWait(Persistence persistence, Action... actions) throws IOException {
        assertThat(play(new Plan(SIX_MACHINES, persistence, NODE_TIMEOUT_MS, true), actions)).as("waits").isEmpty();
    }

    private List<String> play(Plan plan, Action... actions) throws IOException {
        return new DifferentialOracle(folders, plan).play(steps(Stream.concat(Stream.of(LONG_REST), Stream.of(actions)).toList()));
    }

    private List<Step> steps(List<Action> actions) {
        return actions.stream().map(action -> new Step(action, random.nextLong())).toList();
    }
}
