package io.granary.node.snapshot;

import java.io.IOException;

/** The node has ended a snapshot because it could not keep the old values of changed keys. The sink of the snapshot has not failed. */
final class AbandonedSnapshotException extends IOException {

    private static final long serialVersionUID = 1L;

    AbandonedSnapshotException(String reason) {
        super(reason);
    }
}
