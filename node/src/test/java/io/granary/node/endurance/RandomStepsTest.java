package io.granary.node.endurance;

import io.granary.node.endurance.feature.Features;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Nodes keep their promises in every moment. {@link Plays} and {@link Features} have the options for a play that has failed. */
@Tag("system")
@Tag("seeded")
class RandomStepsTest {

    @Test
    void aNodeKeepsItsPromises() {
        Plays.play(2, Step.Kind.OF_ONE_NODE, Story::play);
    }

    @Test
    void aClusterKeepsItsPromises() {
        Plays.ofClusters(Features.SEEDS_FOR_ALL, Course.WITH_FILES, Features::some);
    }

    @Test
    void aClusterServesItsClientsDuringPlannedChanges() {
        Plays.ofClusters(Features.SEEDS_FOR_ALL, Course.PLANNED, Features::some);
    }

    @Test
    void aClusterThatFollowsAServerRepeatsEachChangeOnce() {
        Plays.ofClusters(1, Course.WITH_FILES, _ -> Features.following());
    }

    @Test
    void aClusterWithANodeOfTheLastReleaseKeepsItsPromises() {
        Plays.ofClusters(1, Course.WITH_LAST_RELEASE, Features::someForUpgrades);
    }

    @Test
    @Tag("soak")
    void allRepliesAreLinearizableWithTheDirective() {
        Plays.ofClusters(1, Course.WITH_FILES, _ -> Features.histories(true));
    }

    @Test
    @Tag("soak")
    void theRepliesToWritesAreLinearizableWithAQuorum() {
        Plays.ofClusters(1, Course.WITH_FILES, _ -> Features.histories(false));
    }

    @Test
    @Tag("soak")
    void aClusterThatTurnsItsFilesOffKeepsItsPromises() {
        Plays.ofClusters(Features.SEEDS_FOR_ALL, Course.WITHOUT_FILES, Features::some);
    }
}
