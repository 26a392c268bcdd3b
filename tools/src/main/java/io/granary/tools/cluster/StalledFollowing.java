package io.granary.tools.cluster;

import io.granary.tools.cluster.Finding.Kind;
import java.util.List;

/** Finds a following of another server that stands still. The node that receives the changes says so in {@code INFO following}. */
final class StalledFollowing {

    private StalledFollowing() {}

    static List<Finding> in(Survey survey) {
        return survey.answering().stream().filter(node -> node.info().text("following_up").equals("0"))
                .map(node -> Finding.of(Kind.FOLLOWING_STALLED, node, "the cluster does not keep up with "
                        + node.info().text("following_source") + ", which it follows: " + node.info().text("following_problem"))
                        .then("It continues by itself when the cause has ended. To give up the move, run "
                                + survey.command("following", "--stop")))
                .toList();
    }
}
