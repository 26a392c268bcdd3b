package io.granary.node.replication.replicas;

import io.granary.node.log.NodeLog;
import io.granary.node.replication.LogDatabases;
import io.granary.node.replication.LogDatabases.Reader;
import io.granary.slots.command.CommandException;
import io.granary.slots.keyspace.Keyspace;
import java.util.stream.Stream;

/**
 * Refuses replicas that have fewer databases than this node uses in a cluster ({@code cluster-databases}). They would lose the keys of the
 * others.
 */
final class ReplicaDatabases {

    private final ReplicaLinks links;
    private final LogDatabases databases;
    private final Keyspace keyspace;
    private final NodeLog log;

    ReplicaDatabases(ReplicaLinks links, LogDatabases databases, Keyspace keyspace, NodeLog log) {
        this.links = links;
        this.databases = databases;
        this.keyspace = keyspace;
        this.log = log;
        databases.onTooMany(this::disconnectWithout);
    }

    /** Called when a replica has connected or disconnected. */
    synchronized void recount() {
        databases.fewest(Stream.of(links.all()).map(link -> new Reader(link.databases(), link.name()))
                .min((one, other) -> Integer.compare(one.databases(), other.databases())).orElse(Reader.NONE));
    }

    /** Disconnects the replicas to which this node cannot forward what its own primary has sent. */
    private void disconnectWithout(int number) {
        for (ReplicaLink link : links.all()) {
            if (link.databases() <= number && link.drop()) {
                log.warning("Disconnecting replica " + link.name() + ": it does not have database " + number
                        + ", which my master uses. Raise its cluster-databases");
            }
        }
    }

    /**
     * Refuses a replica that lacks the database of some keys of this node. The error code makes Redis retry later, too, without a full
     * sync.
     */
    void requireEnough(int ofReplica) {
        int all = keyspace.clustered() ? keyspace.numbers().countAtServer(0) : 0;
        for (int number = ofReplica; number < all; number++) {
            if (keyspace.size(keyspace.numbers().ofClient(0, number)) > 0) {
                throw new CommandException("NOMASTERLINK This master has keys in database " + number + ", and the replica has "
                        + (ofReplica == 1 ? "only database 0" : "only " + ofReplica + " databases") + ". Raise its cluster-databases");
            }
        }
    }
}
