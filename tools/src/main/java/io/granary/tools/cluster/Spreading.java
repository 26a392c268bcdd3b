package io.granary.tools.cluster;

import io.granary.tools.client.Access;
import io.granary.tools.client.Connection;
import java.io.IOException;
import java.util.List;

/** Keeps a cluster that spreads its primaries from working against a tool. */
public final class Spreading {

    private Spreading() {}

    /** The machines of these nodes get no primary, until they have one for another reason. */
    public static void avoid(List<NodeReport> nodes, Access access) throws IOException {
        for (NodeReport node : nodes) {
            try {
                tell(node, access, "CLUSTER", "SPREAD", "AVOID");
            } catch (IOException failure) {
                throw new IOException("the cluster may move a primary back to " + node.address() + ": " + failure.getMessage(), failure);
            }
        }
    }

    /** No primary moves for so long, and no failover counts as the choice of an operator. 0 ends the pause. */
    public static void pause(List<NodeReport> nodes, long ms, Access access) {
        for (NodeReport node : nodes) {
            try {
                tell(node, access, "CLUSTER", "SPREAD", "PAUSE", ms);
            } catch (IOException _) {
                // the pause of any one node holds for the whole cluster, and it ends by itself
            }
        }
    }

    private static void tell(NodeReport node, Access access, Object... words) throws IOException {
        if (!node.isGranary()) {
            return;
        }
        try (Connection connection = Connection.open(node.address(), access)) {
            connection.call(words);
        }
    }
}
