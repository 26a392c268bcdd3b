package io.granary.node.scripting;

import io.granary.node.dispatch.NodeCall;
import java.util.Collection;

/** Learns which libraries of functions clients change. The locks of all slots are held, so it must neither wait nor do I/O. */
public interface LibraryChanges {

    /** For a node that keeps its libraries to itself. */
    LibraryChanges OWN = new LibraryChanges() {
        @Override
        public void changed(NodeCall call, Collection<String> libraries) {
            // Only this node and its replicas have them.
        }

        @Override
        public boolean isFromOthers(String library) {
            return false;
        }
    };

    /** A client has loaded or deleted these libraries. */
    void changed(NodeCall call, Collection<String> libraries);

    /**
     * Whether another node may have made the latest change of a library. After a failover or a restart, a node does not know who has made
     * a change. Many clients send FUNCTION LOAD and FUNCTION DELETE to each primary.
     * A primary that another node has told of the change already must not refuse the client's request.
     */
    boolean isFromOthers(String library);
}
