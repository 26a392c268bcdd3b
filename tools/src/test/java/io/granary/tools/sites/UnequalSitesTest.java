package io.granary.tools.sites;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.NodePorts;
import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.tools.granary.Run;
import java.util.List;
import org.junit.jupiter.api.Tag;

/** The operator hears before a switch what applications have at the active site, and would miss at the standby. */
@Tag("system")
class UnequalSitesTest extends TwoSites {

    private static final String CODE = "standby-differs";
    /** More than some rounds of questions, and than the time for which a node hides a new problem. */
    private static final int NOTICED_MS = 5000;

    @Simulated
    void bothSitesNameALackingPromiseUntilTheStandbyHasIt() {
        start(new Shape(1, 1), new Shape(1, 1));
        granary("promise", us.address(), "off", "--yes");
        assertThat(granary("follow", eu.address(), us.address(), "--standby").err()).contains("lacks cluster-promise on");
        for (Site site : List.of(eu, us)) {
            soon(() -> assertThat(granary("check", site.address()).out())
                    .contains("lacks cluster-promise on,", "granary promise " + us.address() + " on"));
            assertThat(granary("following", site.address()).err()).contains("lacks cluster-promise on");
        }

        granary("promise", us.address(), "on", "--yes");
        soon(() -> assertThat(eu.ask("PROBLEMS") + us.ask("PROBLEMS")).doesNotContain(CODE));
        Run run = granary("take-over", us.address());
        assertThat(run.out() + run.err()).doesNotContain("lacks");
    }

    @Simulated
    void aSwitchNamesTheLacksFirstAndAStrongerStandbyIsNoProblem() {
        start(new Shape(1, 0), List.of("--appendonly", "yes", "--cluster-databases", "4", "--sentinel-port", "" + NodePorts.next()),
                new Shape(1, 0), List.of("--appendonly", "no"));
        granary("follow", eu.address(), us.address(), "--standby");

        assertThat(Run.withoutInput(1, "take-over", us.address()).err()).contains("nothing was changed; --yes accepts");
        assertThat(granary("take-over", us.address()).out())
                .containsSubsequence("lacks appendonly yes, appendfsync always, cluster-databases 4, sentinel-port,", "has taken over");
        Pause.ms(NOTICED_MS);
        assertThat(eu.ask("PROBLEMS") + us.ask("PROBLEMS")).doesNotContain(CODE);
        assertThat(granary("take-over", eu.address()).out()).doesNotContain("lacks");
    }

    @Simulated
    void theStandbyKnowsWhatItsOtherNodesLackAlsoAfterADisaster() {
        start(new Shape(1, 0), new Shape(2, 0), "--appendonly", "yes", "--appendfsync", "always");
        granary("follow", eu.address(), us.address(), "--standby");
        Pause.ms(NOTICED_MS);
        assertThat(eu.ask("PROBLEMS") + us.ask("PROBLEMS")).doesNotContain(CODE);

        SimulatedServer other = us.servers().getLast();
        assertThat(us.ask(other, "CONFIG", "SET", "standalone-port", 0)).isEqualTo("OK");
        soon(() -> assertThat(us.ask("PROBLEMS")).contains(CODE, "lacks standalone-port,"));

        eu.losePower();
        Pause.ms(NOTICED_MS);
        assertThat(granary("take-over", us.address(), "--lost").err()).containsSubsequence("lacks standalone-port,", "Take over from");
    }
}
