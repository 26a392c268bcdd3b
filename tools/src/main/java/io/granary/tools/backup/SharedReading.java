package io.granary.tools.backup;

import io.granary.node.shared.SavedState;
import io.granary.resp.Frame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.Reason;
import java.io.IOException;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/**
 * What the nodes of a cluster have told of their shared users and settings.
 *
 * @param state null if no node has told it
 * @param source a node that has told it; null if there is none
 * @param problem why a node that shares them does not tell them; null if there is no such node, or if another node has told them
 */
public record SharedReading(@Nullable SavedState state, @Nullable Address source, @Nullable String problem) {

    /** A node that takes longer is left out. */
    private static final int PATIENCE_MS = 5000;

    /** Asks nodes, and takes the latest of what they tell. So a change that a client has made on any of them is there. */
    public static SharedReading of(Collection<Address> nodes, Access access) {
        SavedState state = null;
        Address source = null;
        String problem = null;
        for (Address node : nodes) {
            try (Connection connection = Connection.open(node, access.waiting(Math.min(PATIENCE_MS, access.timeoutMs())))) {
                if (connection.call("CLUSTER", "SHARED") instanceof Frame.Bulk text) {
                    SavedState theirs = SavedState.parse(text.bytes());
                    state = state == null ? theirs : state.merge(theirs);
                    source = node;
                }
            } catch (ErrorReply refusal) {
                // Nodes that share nothing answer with ERR, and so do servers without this command.
                problem = refusal.is("ERR") ? problem : node + ": " + refusal.getMessage();
            } catch (IOException failure) {
                problem = node + ": " + Reason.of(failure);
            }
        }
        return new SharedReading(state, source, state == null ? problem : null);
    }
}
