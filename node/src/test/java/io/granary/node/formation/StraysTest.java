package io.granary.node.formation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.cluster.MadeUpView;
import io.granary.node.formation.SeedReport.Told;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Which members without a connection are met again. */
class StraysTest {

    private static final String ME = "a".repeat(40);
    private static final String OTHER = "b".repeat(40);

    private static ClusterView view(boolean linked) {
        NodeView me = node(ME, "10.0.0.1", true, NodeFlag.MYSELF);
        return MadeUpView.of(me, List.of(me, node(OTHER, "10.0.0.2", linked, NodeFlag.REPLICA)), new NodeView[Slot.COUNT],
                Map.of(), Map.of(), true, 0, 0);
    }

    private static NodeView node(String id, String ip, boolean linked, NodeFlag flag) {
        return new NodeView(new NodeId(id), ip, 7000, 0, 17000, "", "", "", id, Set.of(flag), null, 0, 0, 0, linked, 0);
    }

    private static SeedReport found(String ip, String... others) {
        List<Member> members = new ArrayList<>(List.of(new Member(OTHER, true, 17000, "", false, SlotSet.EMPTY)));
        for (String other : others) {
            members.add(new Member(other, false, 17000, "", false, SlotSet.EMPTY));
        }
        return new Told(ip, 7000, "", "", "", members);
    }

    @Test
    void aMemberWithAnotherAddressIsMetThere() {
        assertThat(FormationPlan.strays(view(false), List.of(found("10.0.0.3", ME))))
                .containsExactly(new Step.Place("10.0.0.3", 7000, 17000));
    }

    /** A meeting would list the member twice until it ends. */
    @Test
    void aMemberThatIsBackAtItsAddressIsNotMet() {
        assertThat(FormationPlan.strays(view(false), List.of(found("10.0.0.2", ME)))).isEmpty();
    }

    @Test
    void aMemberWithAConnectionIsNotMet() {
        assertThat(FormationPlan.strays(view(true), List.of(found("10.0.0.3", ME)))).isEmpty();
    }

    @Test
    void aForgottenSeedRejoinsOnlyItsOwnClusterAndOnlyAfterAStart() {
        String third = "c".repeat(40);
        List<NodeView> nodes = new ArrayList<>(view(true).nodes());
        nodes.add(node(third, "10.0.0.3", true, NodeFlag.PRIMARY));
        ClusterView view = MadeUpView.of(nodes.getFirst(), nodes, new NodeView[Slot.COUNT], Map.of(), Map.of(), true, 0, 0);
        Told me = new Told("10.0.0.1", 7000, "", "", "", List.of(new Member(ME, true, 17000, "", false, SlotSet.EMPTY)));
        SeedReport forgetful = found("10.0.0.2", third);

        assertThat(new Rejoin().strangers(view, List.of(me, found("10.0.0.2", "d".repeat(40))))).as("another cluster").isEmpty();
        assertThat(new Rejoin().strangers(view, List.of(forgetful))).as("this node is no seed").isEmpty();
        Rejoin rejoin = new Rejoin();
        assertThat(rejoin.strangers(view, List.of(me, forgetful))).hasSize(1);
        assertThat(rejoin.strangers(view, List.of(me, found("10.0.0.2", third, ME)))).isEmpty();
        assertThat(rejoin.strangers(view, List.of(me, forgetful))).as("forgotten while it runs").isEmpty();
    }

    @Test
    void aNodeOfAnotherClusterIsNotMet() {
        assertThat(FormationPlan.strays(view(false), List.of(found("10.0.0.3")))).isEmpty();
    }
}
