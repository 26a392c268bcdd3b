package io.granary.tools.cluster;

import io.granary.node.config.Promise;
import java.util.Optional;

/**
 * What one node promises, from the section {@code Promise} of its INFO.
 *
 * @param position the value of {@code cluster-promise}, as this node knows it
 * @param saved whether the node has this position on its disk
 * @param quorum the write quorum in force. A node of release 0.7 can have one without a promise
 */
record NodePromise(Promise position, boolean saved, Quorum quorum) {

    /** The values of the field {@code write_quorum}, the weakest first. */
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

    static final NodePromise NONE = new NodePromise(Promise.OFF, true, Quorum.NO);

    /** Empty for a node that does not answer, and for other servers. */
    static Optional<NodePromise> of(NodeReport node) {
        InfoText info = node.info();
        Quorum quorum = Quorum.of(info.text("write_quorum"));
        return Promise.of(info.text("promise")).map(position -> new NodePromise(position, info.number("promise_saved") == 1, quorum));
    }

    /** The strongest value of each part among the nodes of a cluster. */
    static NodePromise strongest(Survey survey) {
        return survey.answering().stream().flatMap(node -> of(node).stream()).reduce(NONE, (one, two) -> new NodePromise(
                higher(one.position, two.position), one.saved && two.saved, higher(one.quorum, two.quorum)));
    }

    private static <T extends Comparable<T>> T higher(T one, T two) {
        return one.compareTo(two) >= 0 ? one : two;
    }

    /** Whether this node promises less than another one. A node that is preparing is about to catch up, and reports it if it does not. */
    boolean isWeakerThan(NodePromise other) {
        return position != Promise.PREPARING && other.position != Promise.PREPARING
                && (position.compareTo(other.position) < 0 || quorum.compareTo(other.quorum) < 0);
    }
}
