package io.granary.tools.sites;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.simulation.Simulated;

/** A pair begins, keeps its roles through restarts, and ends. */
class PairTest extends TwoSites {

    @Simulated
    void aStandbyServesReadsAndNamesTheActiveSite() {
        start(new Shape(2, 0), new Shape(1, 0));
        eu.ask("SET", "before", "1");
        granary("follow", eu.address(), us.address(), "--standby");
        assertThat(eu.ask("SET", "after", "2")).isEqualTo("OK");
        soon(() -> assertThat(us.contents()).hasSize(2).isEqualTo(eu.contents()));
        assertThat(us.ask("SET", "after", "3")).isEqualTo("READONLY This site is a standby. Write to " + eu.address());
        assertThat(granary("following", eu.address()).out()).contains("This site is active, and " + us.address() + " is its standby");
    }
}
