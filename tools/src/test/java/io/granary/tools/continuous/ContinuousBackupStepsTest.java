package io.granary.tools.continuous;

import io.granary.node.endurance.Course;
import io.granary.node.endurance.Plays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A continuous backup has the right data of each second, whatever happens to the cluster. */
@Tag("soak")
@Tag("seeded")
class ContinuousBackupStepsTest {

    @Test
    void aBackupOutlivesRandomSteps() {
        Plays.ofClusters(1, Course.WITH_FILES, seed -> List.of(new ContinuousBackups(new SplittableRandom(seed))));
    }
}
