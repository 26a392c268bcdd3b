package io.granary.node.shared;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.cluster.MadeUpView;
import io.granary.node.log.NodeLog;
import io.granary.node.shared.SharedFile.Content;
import io.granary.node.shared.SharedNodes.Standing;
import io.granary.node.shared.SharedState.Change;
import io.granary.node.system.Clock;
import io.granary.persistence.disk.FileDisk;
import io.granary.slots.Slot;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What becomes of the document of a node that meets others. */
@Timeout(60)
class SharedStateTest {

    private long nowMs = 1000;
    private final Clock clock = new Clock() {
        @Override
        public long unixMs() {
            return nowMs;
        }

        @Override
        public long nanos() {
            return TimeUnit.MILLISECONDS.toNanos(nowMs);
        }
    };

    private SharedState state(SharedDocument document, boolean alone) {
        return new SharedState(
                new SharedFile(new FileDisk(), Path.of("nodes.conf")), new Content(document, alone), SharedDocument.EMPTY, clock,
                new Random(1), NodeLog.silent());
    }

    private static SharedEntry user(String name, long timeMs, String... rules) {
        return new SharedEntry(SharedKind.USER.word(), name, new Stamp(timeMs, 1), List.of(rules));
    }

    private static List<String> users(SharedState state) {
        return state.document().entries(SharedKind.USER).stream().map(entry -> entry.name() + " " + entry.content()).toList();
    }

    @Test
    void aNodeThatWasAClusterAloneChangesNothingInTheClusterThatItJoinsWithoutSlots() {
        SharedState node = state(SharedDocument.EMPTY, true);
        node.record(SharedKind.USER, List.of(new Change("alice", List.of("off")), new Change("tried", List.of("on"))));
        node.agreed(node.document(), true);
        assertThat(node.document().isOfCluster()).isTrue();

        node.knowsOthers(true, false);
        assertThat(node.isNew()).isTrue();
        SharedDocument cluster = SharedDocument.of(List.of(user("alice", 1, "on"))).ofCluster();
        assertThat(cluster.merge(node.document()).version()).isEqualTo(cluster.version());
        node.merge(cluster);
        assertThat(users(node)).containsExactly("alice [on]");
    }

    @Test
    void aNodeThatGetsThePresentPasswordsKeepsItsUsersUntilItHasTheRest() {
        SharedDocument own = SharedDocument.of(List.of(user("alice", 5, "on"), user("default", 9, "old password")));
        SharedState node = state(own, false);
        SharedDocument passwords = SharedDocument.of(List.of(user("default", 7, "new password"))).ofCluster();
        assertThat(node.takePasswords(passwords)).isTrue();
        assertThat(users(node)).containsExactly("alice [on]", "default [new password]");
        assertThat(node.takeLeftBehind().isEmpty()).isTrue();

        node.merge(passwords.with(List.of(user("bob", 6, "on"))));
        assertThat(users(node)).containsExactly("bob [on]", "default [new password]");
    }

    /** For example the first password, with which this node cannot ask the others any more. */
    @Test
    void aChangeCountsThatAClientMakesWhileTheOtherNodesFormTheCluster() {
        SharedState node = state(SharedDocument.of(List.of(user("alice", 1, "on"))), false);
        SharedDocument common = node.document();
        node.agreed(common, false);
        node.record(SharedKind.USER, List.of(new Change("bob", List.of("on"))));
        node.heard(common.version());
        assertThat(node.document().isOfCluster()).isFalse();
        node.heard(common.ofCluster().version());
        assertThat(node.document().isOfCluster()).isTrue();
        assertThat(users(node)).containsExactly("alice [on]", "bob [on]");
    }

    @Test
    void suchAChangeCountsAlsoIfTheNodeRestartsMeanwhile(@TempDir Path folder) throws Exception {
        SharedFile file = new SharedFile(new FileDisk(), folder.resolve("nodes.conf"));
        SharedState node = new SharedState(
                file, new Content(SharedDocument.of(List.of(user("alice", 1, "on"))), false), SharedDocument.EMPTY, clock, new Random(1),
                NodeLog.silent());
        node.record(SharedKind.USER, List.of(new Change("bob", List.of("on"))));
        node.store();
        SharedState restarted = new SharedState(file, file.read(), file.changes(), clock, new Random(1), NodeLog.silent());
        restarted.merge(SharedDocument.of(List.of(user("carol", 1, "on"))).ofCluster());
        assertThat(users(restarted)).containsExactly("bob [on]", "carol [on]");

        restarted.store();
        assertThat(file.changes().isEmpty()).isTrue();
        assertThat(file.read().document().version()).isEqualTo(restarted.document().version());
    }

    /** A node that was away may start first. The others may have later changes. */
    @Test
    void aNodeThatReachesNoOtherDoesNotDecideForTheCluster() {
        SharedState node = state(SharedDocument.of(List.of(user("alice", 1, "on"))), false);
        ClusterView[] view = {view(false)};
        Forming forming = new Forming(node, () -> view[0], clock);
        for (int second = 0; second < 60; second++) {
            nowMs += 1000;
            forming.look(node.document(), Standing.UNKNOWN);
            assertThat(node.document().isOfCluster()).isFalse();
        }
        view[0] = view(true);
        forming.look(node.document(), Standing.UNKNOWN);
        assertThat(node.document().isOfCluster()).as("the other node has had no time to answer").isFalse();
        nowMs += 3000;
        forming.look(node.document(), Standing.UNKNOWN);
        assertThat(node.document().isOfCluster()).as("the other node shares nothing").isTrue();
    }

    /** The bus thread may complete a handshake after the state has last looked at the view. */
    @Test
    void aNodeThatHasJustMetAnotherDoesNotDecideForTheCluster() {
        SharedState node = state(SharedDocument.of(List.of(user("alice", 1, "on"))), true);
        new Forming(node, () -> view(true), clock).look(node.document(), Standing.UNKNOWN);
        assertThat(node.document().isOfCluster()).isFalse();
    }

    /** Two primaries with all slots. */
    private static ClusterView view(boolean linked) {
        NodeView myself = node('1', true);
        NodeView other = node('2', linked);
        NodeView[] owners = new NodeView[Slot.COUNT];
        Arrays.fill(owners, myself);
        Arrays.fill(owners, Slot.COUNT / 2, Slot.COUNT, other);
        return MadeUpView.of(myself, List.of(myself, other), owners, Map.of(), Map.of(), true, 1, 2);
    }

    private static NodeView node(char digit, boolean linked) {
        return new NodeView(new NodeId(String.valueOf(digit).repeat(NodeId.LENGTH)), "127.0.0.1", 7000 + digit, 0, 17_000 + digit, "", "",
                "", "", Set.of(NodeFlag.PRIMARY), null, 0, 0, 1, linked, 0);
    }
}
