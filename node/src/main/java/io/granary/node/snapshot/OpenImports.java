package io.granary.node.snapshot;

import java.util.List;

/**
 * The imports of slots that have begun in the replication stream and have not ended. A snapshot names them, because their keys are
 * incomplete. All slots are locked during each call.
 */
public interface OpenImports {

    /** For a node outside a cluster. */
    OpenImports NONE = new OpenImports() {
        @Override
        public List<String> describe() {
            return List.of();
        }

        @Override
        public void loaded(List<String> descriptions) {
            // all keys are visible here
        }
    };

    /** One text for each import. */
    List<String> describe();

    /** The data of a snapshot with these imports have replaced those of this node. */
    void loaded(List<String> descriptions);
}
