package io.granary.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.ClusterView;
import io.granary.gossip.Diagnostics;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.system.Clock;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** When a new view becomes visible, and when the keys of lost slots are deleted. */
class PublishedViewTest {

    private final List<int[]> dropped = new ArrayList<>();
    private final List<Runnable> delayed = new ArrayList<>();
    private final List<Runnable> promotions = new ArrayList<>();
    private final PublishedView shown = new PublishedView(dropped::add, delayed::add, Clock.SYSTEM);
    private final ReplicationOrders replication = new LoneReplication() {
        @Override
        public void promote(long epoch, Runnable done) {
            promotions.add(done);
        }
    };

    private static ClusterView view() {
        NodeView me = new NodeView(
                new NodeId("a".repeat(40)), "127.0.0.1", 1, 0, 2, "", "", "", "", Set.of(), null, 0, 0, 1, true, 0);
        return MadeUpView.of(me, List.of(me), new NodeView[Slot.COUNT], Map.of(), Map.of(), true, 1, 1);
    }

    @Test
    void theOldViewIsShownAndNoKeyDeletedUntilThePromotionIsDone() {
        ClusterView before = view();
        ClusterView after = view();
        shown.publish(new DiagnosedView(before, Diagnostics.NONE), replication);
        shown.promote(1, replication);
        shown.publish(new DiagnosedView(after, Diagnostics.NONE), replication);
        shown.drop(new int[] {1});
        assertThat(shown.view()).isSameAs(before);
        assertThat(dropped).isEmpty();
        promotions.getFirst().run();
        assertThat(shown.view()).as("on the bus's thread only").isSameAs(before);
        delayed.getFirst().run();
        assertThat(shown.view()).isSameAs(after);
        assertThat(dropped).containsExactly(new int[] {1});
    }

    @Test
    void diagnosticsAreNeverShownWithAnEarlierView() {
        Diagnostics confirming = new Diagnostics(false, List.of(), true, false, "", "", SlotSet.EMPTY, List.of(), List.of());
        DiagnosedView before = new DiagnosedView(view(), confirming);
        ClusterView after = view();
        shown.publish(before, replication);
        shown.promote(1, replication);
        shown.publish(new DiagnosedView(after, confirming), replication);
        shown.diagnose(Diagnostics.NONE);
        assertThat(shown.diagnosed()).isEqualTo(before);
        promotions.getFirst().run();
        delayed.getFirst().run();
        assertThat(shown.diagnosed()).isEqualTo(new DiagnosedView(after, Diagnostics.NONE));
    }

    @Test
    void aWaitThatTimesOutReturnsTheLastView() throws InterruptedException {
        ClusterView only = view();
        shown.publish(new DiagnosedView(only, Diagnostics.NONE), replication);
        assertThat(shown.await(_ -> false, 5)).isSameAs(only);
        assertThat(shown.await(_ -> true, Long.MAX_VALUE)).isSameAs(only);
    }
}
