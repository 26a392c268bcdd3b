package io.granary.node.aof;

import io.granary.node.changes.Propagation;
import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.Restriction;
import io.granary.node.network.FileClient;
import io.granary.node.process.StartFailure;
import io.granary.node.replay.StreamFollower;
import io.granary.slots.keyspace.Keyspace;
import java.util.function.Function;

/**
 * Replaces the data of a running node by the content of its append-only file (DEBUG LOADAOF). The changes are sent neither to
 * replicas nor to the file, because both have them already.
 */
public final class AofReload {

    private final AppendOnlyFile file;
    private final Keyspace keyspace;
    private final Propagation propagation;
    private final NodeCondition condition;
    private final Function<StreamFollower, FileClient> client;

    /** @param client creates the client that runs the commands of the file */
    public AofReload(
            AppendOnlyFile file, Keyspace keyspace, Propagation propagation, NodeCondition condition,
            Function<StreamFollower, FileClient> client) {
        this.file = file;
        this.keyspace = keyspace;
        this.propagation = propagation;
        this.condition = condition;
        this.client = client;
    }

    /**
     * Reloads the file. Holds the locks of all slots, even while it waits for the disk.
     *
     * @throws StartFailure if the data could not be loaded, or only a part of them
     */
    public void run() throws StartFailure {
        keyspace.lockAll();
        try {
            propagation.silent(true);
            condition.restrictions().set(Restriction.LOADING, true);
            try {
                file.reload(client);
            } finally {
                condition.restrictions().set(Restriction.LOADING, false);
                propagation.silent(false);
            }
        } finally {
            keyspace.unlockAll();
        }
    }
}
