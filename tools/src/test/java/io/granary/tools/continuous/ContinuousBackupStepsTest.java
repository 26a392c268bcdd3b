package io.granary.tools.continuous;

import io.granary.node.endurance.Course;
import io.granary.node.endurance.Plays;
import io.granary.node.simulation.Simulated;
import io.granary.tools.continuous.ContinuousBackups.Fault;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** A continuous backup has the right data of each second, whatever happens to the cluster and to the backup. */
@Tag("system")
class ContinuousBackupStepsTest {

    @TempDir
    private Path nodes;
    @TempDir
    private Path backup;

    @Simulated
    void aBackupOutlivesRandomSteps() throws IOException {
        play(Course.WITH_FILES);
    }

    /** If no fault of the cluster stops them, slots change their owner much more often. */
    @Simulated
    @Tag("soak")
    void aBackupOutlivesPlannedChanges() throws IOException {
        play(Course.PLANNED);
    }

    private void play(Course course) throws IOException {
        Plays.simulateCluster(nodes, course, random -> List.of(
                new ContinuousBackups(backup, Stream.of(Fault.values()).filter(_ -> random.nextBoolean()).toList())));
    }
}
