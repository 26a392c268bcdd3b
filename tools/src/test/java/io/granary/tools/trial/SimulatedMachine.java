package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmServer;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;

/** A host of the simulator that runs a node of Granary. */
public final class SimulatedMachine extends JvmServer {

    /** The program for the nodes of a simulated test. */
    public static final Program GRANARY = new Program("granary", List.of(), SimulatedMachine::new);

    /** A killed primary may be back before its replica has replaced it, or afterwards. */
    private static final int START_MS_MAX = 500;

    private SimulatedMachine(TrialNode node) {
        super(Simulation.newHost(Integer.toString(node.address().port())), node.address().port(), node.folder(),
                Stream.concat(Stream.of("--logfile", node.log().toString()), node.directives().stream()).toList());
    }

    @Override
    public void start() {
        Pause.ms(ThreadLocalRandom.current().nextInt(START_MS_MAX));
        super.start();
    }

    @Override
    public void kill() {
        assertThat(hasFailed()).as("node %s has had an internal fault", host().name()).isFalse();
        super.kill();
    }
}
