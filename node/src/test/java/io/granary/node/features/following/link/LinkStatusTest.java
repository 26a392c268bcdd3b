package io.granary.node.features.following.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.features.following.link.LinkStatus.Phase;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class LinkStatusTest {

    private static LinkStatus link(String upstream, Phase phase, long lagMs, @Nullable String problem) {
        return new LinkStatus(upstream, upstream, phase, 0, 0, 0, 0, 0, 0, 0, lagMs, problem, 0, null, false, false,
                BacklogEstimate.UNKNOWN);
    }

    @Test
    void aLongCopyAndAShortLagAreNoProblem() {
        assertThat(LinkStatus.stall(List.of(link("a:1", Phase.COPYING, 60_000, null), link("b:1", Phase.FOLLOWING, 900, null))))
                .isNull();
    }

    @Test
    void aSilentPrimaryShowsAsALongLag() {
        assertThat(LinkStatus.stall(List.of(link("a:1", Phase.FOLLOWING, 0, null), link("b:1", Phase.FOLLOWING, 12_300, null))))
                .isEqualTo("b:1: the cluster is 12 s behind");
    }

    @Test
    void theReasonOfALinkComesBeforeItsLag() {
        assertThat(LinkStatus.stall(List.of(link("a:1", Phase.FOLLOWING, 12_300, "OOM")))).isEqualTo("OOM");
    }
}
