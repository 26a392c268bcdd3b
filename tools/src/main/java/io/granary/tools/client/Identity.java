package io.granary.tools.client;

import java.io.IOException;

/** Tells one node from all others. An address cannot do that: a load balancer or a new pod may put another node behind it. */
public sealed interface Identity {

    String id();

    /** Whether this node is at the other end of the connection. */
    boolean isAt(Connection connection) throws IOException;

    /** The node ID of a cluster node, which outlasts a restart. */
    record NodeId(String id) implements Identity {
        @Override
        public boolean isAt(Connection connection) throws IOException {
            try {
                return connection.text("CLUSTER", "MYID").equals(id);
            } catch (ErrorReply refused) {
                if (!refused.is("NOPERM")) {
                    throw refused;
                }
                // every user of this tool needs the permission for CLUSTER NODES
                return connection.text("CLUSTER", "NODES").lines().anyMatch(line -> line.startsWith(id) && line.contains(" myself,"));
            }
        }
    }

    /** The {@code run_id} of a server without a cluster, which changes with each restart. It is empty if the server has none. */
    record RunId(String id) implements Identity {
        @Override
        public boolean isAt(Connection connection) throws IOException {
            return id.isEmpty() || connection.text("INFO", "server").contains("run_id:" + id);
        }
    }
}
