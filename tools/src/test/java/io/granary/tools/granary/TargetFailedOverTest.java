package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.simulation.Simulated;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Survey;
import io.granary.tools.move.MoveStyle;
import io.granary.tools.move.PlanRun;
import io.granary.tools.plan.Move;
import io.granary.tools.plan.Plan;
import io.granary.tools.plan.SlotCosts;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/** A slot that goes the classic way to a primary whose replica takes over meanwhile. */
@Tag("system")
class TargetFailedOverTest extends EmbeddedStories {

    private static final Access ACCESS = Access.within(5000);
    private static final int SLOT = 5;

    @BeforeEach
    void start() {
        cluster = EmbeddedCluster.startWithReplicas(3, 1, "--repl-diskless-sync-delay", "0");
    }

    @Simulated
    void theMoveFailsAndTheSlotKeepsItsOwner() throws IOException {
        String any = cluster.node(0).address();
        Survey before = Survey.spreadingFrom(List.of(Address.parse(any)), ACCESS);
        Plan plan = new Plan(List.of(new Move(id(0), id(1), SlotSet.of(SLOT))));
        Run.expecting(0, "failover", any, id(4));
        cluster.awaitOk();

        assertThatThrownBy(() -> new PlanRun(
                before, plan, ACCESS, new MoveStyle(true, 10, 5000, false), SlotCosts.equal()).run())
                .isInstanceOf(IOException.class)
                .hasMessageContaining(cluster.node(1).address() + " refuses CLUSTER SETSLOT: ERR Please use SETSLOT only with");

        assertThat(tell(0, "CLUSTER", "NODES")).contains(" 0-5460");
        Run.expecting(0, "check", any);
    }
}
