package io.granary.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.Service.Commands;
import io.granary.gossip.Service.Level;
import io.granary.gossip.Service.Member;
import io.granary.gossip.Service.Task;
import io.granary.slots.Slot;
import io.granary.slots.SlotRange;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Three shards with a primary and a replica each: a1 and a2, b1 and b2, c1 and c2. */
class ServiceTest {

    private static final SlotSet FIRST = slots(0, 5460);
    private static final SlotSet SECOND = slots(5461, 10922);
    private static final SlotSet THIRD = slots(10923, 16383);

    private final List<Member> members = new ArrayList<>(List.of(
            runs("a1", "a", FIRST), runs("a2", "a", SlotSet.EMPTY), runs("b1", "b", SECOND), runs("b2", "b", SlotSet.EMPTY),
            runs("c1", "c", THIRD), runs("c2", "c", SlotSet.EMPTY)));

    private Task task = Task.NONE;

    @Test
    void allNodesRun() {
        assertService(Level.COMPLETE, "All slots are served");
    }

    @Test
    void aReplicaIsDown() {
        stop("b2");
        assertService(Level.DEGRADED, "All slots are served; 1 node is down: start b2");
    }

    @Test
    void moreNodesAreDownThanTheSentenceNames() {
        members.replaceAll(member -> new Member(member.address(), member.shard(), member.slots(), !member.slots().isEmpty(), ""));
        members.add(new Member("d", "d", SlotSet.EMPTY, false, ""));
        assertService(Level.DEGRADED, "All slots are served; 4 nodes are down: start a2, b2, c2, 1 more");
    }

    @Test
    void aShardIsDownAndTheOthersServe() {
        stop("a1", "a2");
        assertService(Level.INTERRUPTED, "No client is served for 5,461 slots; start a1 and a2");
    }

    @Test
    void aShardIsDownAndTheOthersRefuseTheirClients() {
        refuse("node a1 has failed with 5461 slot(s), and no replica takes over");
        stop("a1", "a2", "b1");
        assertService(Level.INTERRUPTED, "No client is served; start a1 and a2, b1");
    }

    @Test
    void slotsHaveNoOwner() {
        members.removeIf(member -> member.shard().equals("c"));
        assertService(Level.INTERRUPTED, "No client is served for 5,461 slots; 5,461 slots have no owner: run granary fix a1");
    }

    @Test
    void theOwnersRunButDoNotServe() {
        refuse("only 1 of 3 masters can be reached");
        assertService(Level.INTERRUPTED, "No client is served: a1 says: only 1 of 3 masters can be reached");
    }

    @Test
    void aPrimaryWaitsForItsReplica() {
        refuse("a replica may have more");
        stop("b2");
        assertService(Level.INTERRUPTED, "No client is served: b1 says: a replica may have more; start b2");
    }

    @Test
    void aTaskIsSaidUnlessANodeIsDown() {
        task = new Task("the last backup is 3 days old", false);
        assertService(Level.DEGRADED, "All slots are served, but the last backup is 3 days old");
        stop("b2");
        assertService(Level.DEGRADED, "All slots are served; 1 node is down: start b2");
    }

    @Test
    void aNodeThatRefusesWritesIsWorseThanOneThatWasReplaced() {
        task = new Task("c1 refuses writes", true);
        stop("b2");
        assertService(Level.DEGRADED, "All slots are served, but c1 refuses writes");
        stop("b1", "b2");
        assertService(Level.INTERRUPTED, "No client is served for 5,462 slots; start b1 and b2");
    }

    @Test
    void theCommandThatStartsTheNodesIsSaid() {
        stop("b2");
        assertThat(Service.of(members, new Commands("granary up", "", ""), Task.NONE).text())
                .isEqualTo("All slots are served; 1 node is down: start b2 with granary up");
    }

    @Test
    void aNodeWithoutAPlainPortIsNamedByItsTlsPort() {
        NodeView me = view("a", 7001, Set.of(NodeFlag.MYSELF, NodeFlag.PRIMARY));
        NodeView failed = view("b", 7002, Set.of(NodeFlag.PRIMARY, NodeFlag.FAIL));
        ClusterView cluster = new ClusterView(
                me, List.of(me, failed), new ClusterView.Owners(new short[Slot.COUNT], new NodeView[] {failed}), SlotSet.EMPTY, Map.of(), Map.of(),
                "", 1, 1, List.of(), MessageCounts.NONE, HandOvers.NONE);
        assertThat(Service.of(cluster).text()).isEqualTo("No client is served; start 10.0.0.1:7002");
    }

    private static NodeView view(String id, int tlsPort, Set<NodeFlag> flags) {
        return new NodeView(
                new NodeId(id.repeat(NodeId.LENGTH)), "10.0.0.1", 0, tlsPort, tlsPort + 10_000, "", "", "", id, flags, null, 0, 0, 1, true, 0);
    }

    private void assertService(Level level, String text) {
        assertThat(Service.of(members, new Commands("", "granary fix a1", ""), task)).isEqualTo(new Service(level, text));
    }

    private void stop(String... addresses) {
        members.replaceAll(member -> Arrays.asList(addresses).contains(member.address())
                ? new Member(member.address(), member.shard(), member.slots(), false, "") : member);
    }

    private void refuse(String reason) {
        members.replaceAll(member -> new Member(member.address(), member.shard(), member.slots(), true, reason));
    }

    private static Member runs(String address, String shard, SlotSet slots) {
        return new Member(address, shard, slots, true, "");
    }

    private static SlotSet slots(int first, int last) {
        return SlotSet.of(List.of(new SlotRange(first, last)));
    }
}
