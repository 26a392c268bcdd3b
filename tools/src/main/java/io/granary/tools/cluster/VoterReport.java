package io.granary.tools.cluster;

import io.granary.resp.Frame;
import io.granary.tools.client.Replies;
import java.util.List;
import java.util.Map;

/**
 * The reply of a node to CLUSTER VOTERS.
 *
 * @param lists the IDs of the voters: one list, or during a change the old and the new one. Each decision needs a majority of each list
 */
public record VoterReport(long version, List<List<String>> lists) {

    static VoterReport parse(Frame reply) {
        Map<String, Frame> fields = Replies.map(reply);
        if (fields.get("version") instanceof Frame.IntegerFrame(long version) && fields.get("voters") instanceof Frame.Array voters
                && fields.get("next") instanceof Frame.Array next) {
            return new VoterReport(version, next.items().isEmpty() ? List.of(ids(voters)) : List.of(ids(voters), ids(next)));
        }
        throw new IllegalArgumentException("not a reply of CLUSTER VOTERS");
    }

    private static List<String> ids(Frame list) {
        return list.items().stream().map(Frame::text).toList();
    }
}
