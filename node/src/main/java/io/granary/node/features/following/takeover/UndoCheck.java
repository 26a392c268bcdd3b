package io.granary.node.features.following.takeover;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeView;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.following.link.Parallel;
import io.granary.node.network.NodeConnection;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Whether a runner may undo a {@link TakeOver} that an earlier one has begun. It may have been elected although it has missed the decision.
 * So the nodes must confirm that the plan is in force, and that they take no order from a former runner.
 *
 * <p>The runner's own shard, in which the former runner has failed, need not answer: it ends the plan only after an owner of another shard
 * ({@code PlanChanges}), if there is one.
 *
 * <p>The undo itself may reach the upstream late. So a runner opens its connections there before the check. And a runner that completes a
 * take-over first {@linkplain #fenceFormerRunners makes later checks fail}, and then {@linkplain UpstreamWrites#keepsRefusing ends the
 * connections}.
 */
final class UndoCheck {

    /** A take-over that an operator repeats waits for the check, so it must be short. */
    private static final int REPLY_TIMEOUT_MS = 700;
    private static final int OWNER_MS = 2000;

    private final LinkServices services;
    private volatile @Nullable Failure lastFailure;

    private record Failure(FollowPlan plan, String text) {}

    UndoCheck(LinkServices services) {
        this.services = services;
    }

    /** Fails if a node may have taken over, or may still do so. */
    void run(FollowPlan plan) throws IOException {
        ClusterView view = services.view().get();
        NodeView myself = view.myself();
        List<NodeView> others = view.nodes().stream().filter(node -> !node.id().equals(myself.id())).toList();
        boolean onlyOwner = others.stream().allMatch(node -> view.ownedBy(node).isEmpty());
        Map<String, String> failures = new ConcurrentSkipListMap<>();
        Parallel.atEach(others.stream().filter(node -> onlyOwner
                || !node.shard().equals(myself.shard())).toList(), services.faults(), node -> {
            try {
                confirm(node, myself, REPLY_TIMEOUT_MS);
            } catch (IOException failure) {
                failures.put(node.address(), String.valueOf(failure.getMessage()));
            }
        });
        Failure found = failures.entrySet().stream().findFirst()
                .map(first -> new Failure(plan, "the old server still refuses writes, because "
                + first.getKey() + " may have taken over (" + first.getValue() + ")")).orElse(null);
        lastFailure = found;
        if (found != null) {
            throw new IOException(found.text());
        }
    }

    /** Has another slot owner confirm this runner, which fences off the earlier ones. If there is none, earlier runners ask this node. */
    void fenceFormerRunners() throws IOException {
        ClusterView view = services.view().get();
        List<NodeView> owners = view.nodes().stream().filter(node -> node != view.myself() && !view.ownedBy(node).isEmpty()).toList();
        String reason = "they have failed";
        for (NodeView owner : owners.stream().filter(node -> !node.is(NodeFlag.FAIL)).toList()) {
            try {
                confirm(owner, view.myself(), OWNER_MS);
                return;
            } catch (IOException failure) {
                reason = owner.address() + ": " + failure.getMessage();
            }
        }
        if (!owners.isEmpty()) {
            throw new IOException("none of the other primaries confirms that this node may take over (" + reason + ")");
        }
    }

    private void confirm(NodeView node, NodeView runner, int ms) throws IOException {
        try (NodeConnection connection = services.nodes().begin(node)) {
            connection.order(ms, "CLUSTER", "FOLLOW", "RUNNER", runner.id().toString());
        }
    }

    /** Why the last check for this plan has failed, or null. */
    @Nullable String problem(@Nullable FollowPlan plan) {
        Failure last = lastFailure;
        return last != null && last.plan().equals(plan) ? last.text() : null;
    }

    /** Called when there is nothing to undo. */
    void forget() {
        lastFailure = null;
    }
}
