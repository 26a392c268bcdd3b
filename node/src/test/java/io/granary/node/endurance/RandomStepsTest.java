package io.granary.node.endurance;

import io.granary.node.endurance.feature.Features;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * What {@link SimulatedStepsTest} cannot play: epoll, web services, redis-server and the last release. {@link Plays} and {@link Features}
 * have the options for a play that has failed.
 */
@Tag("system")
@Tag("seeded")
class RandomStepsTest {

    @Test
    void aClusterKeepsItsPromises() {
        Plays.ofClusters(Features.SEEDS_FOR_ALL, Course.WITH_FILES, Features::some);
    }

    @Test
    @Tag("soak")
    void aClusterThatFollowsAServerRepeatsEachChangeOnce() {
        Plays.ofClusters(1, Course.WITH_FILES, _ -> Features.following());
    }

    @Test
    void aClusterWithANodeOfTheLastReleaseKeepsItsPromises() {
        Plays.ofClusters(1, Course.WITH_LAST_RELEASE, Features::some);
    }
}
