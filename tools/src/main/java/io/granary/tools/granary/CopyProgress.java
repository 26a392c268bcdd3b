package io.granary.tools.granary;

import io.granary.tools.cluster.ClusterUnhealthy;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.following.FollowState;
import io.granary.tools.following.Follower;
import io.granary.tools.granary.ProgressLine.Amount;
import io.granary.tools.granary.ProgressLine.Work;
import java.io.IOException;
import java.util.List;
import java.util.Locale;

/** Shows how far the copy of a source is, until the cluster has all its keys. The nodes go on without this tool. */
final class CopyProgress {

    private static final int PERIOD_MS = 250;

    private final Follower follower;
    private final Screen screen;
    private final String node;
    private volatile FollowState last;

    /** @param node a node of the cluster, for commands that the user can type */
    CopyProgress(Follower follower, Screen screen, String node) throws IOException {
        this.follower = follower;
        this.screen = screen;
        this.node = node;
        last = follower.state();
    }

    /** Returns the state as soon as the cluster has all keys. */
    FollowState await() throws IOException {
        List<String> problems = List.of();
        try (ProgressLine _ = new ProgressLine(screen, this::work, "the nodes go on with the copy. " + Suggestion.of("following", node)
                + " shows how far it is")) {
            while (!last.isFollowing()) {
                if (!last.isActive()) {
                    throw new ClusterUnhealthy("the copy has ended (" + last.phase() + ")" + String.join("", last.problems().stream()
                            .map(problem -> "; " + problem).toList()));
                }
                if (!last.heldSources().isEmpty()) {
                    throw new ClusterUnhealthy(String.join("; ", last.problems()));
                }
                if (!last.problems().equals(problems)) {
                    problems = last.problems();
                    problems.forEach(problem -> screen.warn("granary: " + problem));
                }
                Deadline.inMs(PERIOD_MS).await(() -> false);
                last = follower.state();
            }
        }
        return last;
    }

    private Work work() {
        FollowState now = last;
        return new Work(now.share(), Amount.keys(now.keys()), Amount.bytes(now.bytes()));
    }

    /** {@code 0.2 s behind}. */
    static String lag(FollowState state) {
        return state.lagMs() < 0 ? "no changes arrive at this moment" : String.format(Locale.ROOT, "%.1f s behind", state.lagMs() / 1000.0);
    }
}
