package io.granary.tools.cluster;

import io.granary.node.config.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What one node promises, from the section {@code Promise} of its INFO.
 *
 * @param position the value of {@code cluster-promise}, as this node knows it
 * @param saved whether the node has this position on its disk
 * @param quorum the value of {@code cluster-write-quorum}
 */
record NodePromise(Promise position, boolean saved, Quorum quorum, boolean linearizable, boolean exclusion) {

    /** The values of {@code cluster-write-quorum}, the weakest first. */
    enum Quorum {
        NO, MAJORITY, ZONES;

        static Quorum of(String value) {
            return switch (value) {
                case "no" -> NO;
                case "zones" -> ZONES;
                default -> MAJORITY;
            };
        }
    }

    static final NodePromise NONE = new NodePromise(Promise.OFF, true, Quorum.NO, false, false);

    /** Empty for a node that does not answer, and for other servers. */
    static Optional<NodePromise> of(NodeReport node) {
        InfoText info = node.info();
        Quorum quorum = Quorum.of(info.text("write_quorum"));
        return Promise.of(info.text("promise")).map(position -> new NodePromise(position, info.number("promise_saved") == 1, quorum,
                info.number("linearizable_reads") == 1, info.number("replica_exclusion") == 1));
    }

    /** The strongest value of each part among the nodes of a cluster. */
    static NodePromise strongest(Survey survey) {
        return survey.answering().stream().flatMap(node -> of(node).stream()).reduce(NONE, (one, two) -> new NodePromise(
                higher(one.position, two.position), one.saved && two.saved, higher(one.quorum, two.quorum),
                one.linearizable || two.linearizable, one.exclusion || two.exclusion));
    }

    private static <T extends Comparable<T>> T higher(T one, T two) {
        return one.compareTo(two) >= 0 ? one : two;
    }

    /** The lines of a configuration that this node needs to keep the promise of another one. */
    List<String> lacking(NodePromise wanted) {
        List<String> lines = new ArrayList<>();
        if (quorum.compareTo(wanted.quorum) < 0) {
            lines.add("cluster-write-quorum " + (wanted.quorum == Quorum.ZONES ? "zones" : "majority"));
        }
        if (wanted.linearizable && !linearizable) {
            lines.add("cluster-linearizable-reads yes");
        }
        if (wanted.position.isLinearizable() && !exclusion) {
            lines.add("cluster-replica-exclusion yes");
        }
        return lines;
    }
}
