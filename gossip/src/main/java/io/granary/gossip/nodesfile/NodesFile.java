package io.granary.gossip.nodesfile;

import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.gossip.Output;
import io.granary.gossip.SlotGrant;
import io.granary.gossip.StoredRecords;
import io.granary.gossip.StoredVoters;
import io.granary.gossip.failover.UnresolvedElections;
import io.granary.gossip.ownership.SlotClaims;
import io.granary.gossip.ownership.UnconfirmedClaims;
import io.granary.gossip.state.RemoteGrants;
import io.granary.slots.SlotSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The nodes file: everything about the cluster that this node remembers over a restart, in Redis's format.
 *
 * <p>A line for each node, then {@code vars currentEpoch n lastVoteEpoch m crc32c x}. The vars line may also have {@code
 * contested id:epoch,...}, {@code handovers stage:job:id:epoch:slots,...}, {@code abandoned slots}, {@code grants
 * holder:job:target:epoch:slots,...}, {@code arrivals source:slots,...} and {@code newcomer yes}. redis-server skips what
 * it does not know there. The checksum covers every byte before it except one column: the address in the line about this
 * node itself, which operators' scripts rewrite when a machine gets another address. A file that redis-server wrote has no
 * checksum. It is accepted if it is complete: the vars line is the last one and has its line end.
 *
 * <p>For {@link Output.Save}, the driver must replace the file as a whole, so that it is never missing and never incomplete. It
 * must also keep a second copy, which is replaced only when the file itself is durable. The checksum detects a file that was
 * cut or changed by another program. Then the copy is used. If the node has crashed before it could replace the copy, that may lack
 * a vote or an epoch. The node then takes a new epoch, and does not vote until every election in which it may have voted is over.
 *
 * @param nodes all nodes except those in the handshake state
 * @param migrating slots that are being migrated from this node to another, {@code importing} slots that are being imported
 *     here
 * @param lastVoteEpoch the epoch of the last vote granted
 * @param contested the nodes that may have been replaced, and the epoch of that election (see {@link UnresolvedElections});
 *     redis-server skips this field
 * @param handOvers the open hand-overs of slots to this node or from it; redis-server skips this field
 * @param abandoned slots that their owner has stopped claiming, though its line still lists them (see {@link SlotClaims}).
 *     Without this field, a node would advertise them as the owner's in an epoch in which it did not
 * @param grants the grants of other primaries (see {@link RemoteGrants})
 * @param arrivals slots that were moved here key by key, by the node that they came from; a majority may not know of these
 *     moves (see {@link UnconfirmedClaims}). Slots that this shard does not own have left for that node instead ({@code Departures})
 * @param newcomer whether this replica came from another shard and was not in sync with its primary yet: its data file
 *     holds the other shard's data
 * @param voters in the field {@code voters} while voters are named, so that release 0.4 refuses the file: it would count other majorities.
 *     Otherwise in a further field {@code newcomer voters=...}, which that release reads as "no"
 * @param records in a further field {@code newcomer insync=...}, which release 0.5 reads as "no" and drops with its first save; null if the
 *     field is missing. Their exclusions follow in {@code newcomer exclusions=...}, which release 0.7 drops in the same way
 */
public record NodesFile(
        List<Entry> nodes,
        Map<Integer, NodeId> migrating,
        Map<Integer, NodeId> importing,
        long currentEpoch,
        long lastVoteEpoch,
        Map<NodeId, Long> contested,
        List<OpenHandOver> handOvers,
        SlotSet abandoned,
        List<SlotGrant> grants,
        Map<NodeId, SlotSet> arrivals,
        boolean newcomer,
        StoredVoters voters,
        @Nullable StoredRecords records) {

    public NodesFile {
        nodes = List.copyOf(nodes);
        migrating = Map.copyOf(migrating);
        importing = Map.copyOf(importing);
        contested = Map.copyOf(contested);
        handOvers = List.copyOf(handOvers);
        grants = List.copyOf(grants);
        arrivals = Map.copyOf(arrivals);
    }

    /**
     * An open hand-over of slots in which this node takes part; see {@code HandOver}.
     *
     * @param other the other side: the target of a grant, the source of anything else
     * @param epoch the config epoch in which the target claims the slots; 0 for an import
     */
    public record OpenHandOver(Stage stage, String job, SlotSet slots, NodeId other, long epoch) {

        /** The progress of a hand-over, seen from this node. */
        public enum Stage {
            /** This target is receiving the data. */
            IMPORT,
            /** This source has granted the slots and no longer writes to them. */
            GRANT,
            /** The target of this source has the slots. */
            ENDED,
            /** This source takes the slots back. */
            RECLAIM,
            /** This target claims the slots. A majority may not have confirmed the claim yet. */
            CLAIM;

            String word() {
                return name().toLowerCase(Locale.ROOT);
            }
        }
    }

    /**
     * The line of one node.
     *
     * @param shard 40 hexadecimal digits; empty if the file does not contain it
     * @param pingSentMs after a restart, it only matters whether this is 0
     * @param pongReceivedMs 0 if the node has never replied to this one as to a member; this node then meets it again after a restart
     * @param configEpoch the config epoch of the node itself, even for a replica. A {@link NodeView} of a replica contains that of its
     *     primary instead
     */
    public record Entry(
            NodeId id,
            String ip,
            int port,
            int tlsPort,
            int busPort,
            String hostname,
            String humanName,
            String zone,
            String shard,
            Set<NodeFlag> flags,
            @Nullable NodeId primary,
            long pingSentMs,
            long pongReceivedMs,
            long configEpoch,
            boolean linked,
            SlotSet slots) {}

    /** The result of loading the nodes file. */
    public sealed interface Load permits Loaded, Refused, Absent {}

    /**
     * A complete file.
     *
     * @param warning why the previous generation was used, null for the current file
     * @param skipped names of fields that only newer versions of Redis and Valkey know
     */
    public record Loaded(NodesFile file, @Nullable String warning, Set<String> skipped) implements Load {

        public Loaded {
            skipped = Set.copyOf(skipped);
        }

        public boolean previousGeneration() {
            return warning != null;
        }

        /** The same file, if the driver has found no mark of a synced save that it lacks. Release 0.7 sets no such mark. */
        public Loaded asCurrent() {
            StoredRecords records = file.records();
            return records == null || records.strictMark() ? new Loaded(file, null, skipped) : this;
        }
    }

    /** Both generations are corrupt, so the node must not start. */
    public record Refused(String reason) implements Load {}

    /**
     * There is no file, so this is a new node. An empty file is not treated like that, because it may be a corrupt one that contained
     * votes.
     */
    public record Absent() implements Load {}

    /**
     * Reads what is on disk.
     *
     * @param current the content of the nodes file, null when there is none
     * @param previous the content of its previous generation, null when there is none
     */
    public static Load load(byte @Nullable [] current, byte @Nullable [] previous) {
        if (current == null) {
            return new Absent();
        }
        String reason;
        try {
            return NodesFileReader.read(current, null);
        } catch (NodesFileReader.Corrupt corrupt) {
            reason = corrupt.getMessage();
        }
        if (previous == null) {
            return new Refused(reason + "; there is no previous generation");
        }
        try {
            return NodesFileReader.read(previous, reason);
        } catch (NodesFileReader.Corrupt corrupt) {
            return new Refused(reason + "; and in the previous generation: " + corrupt.getMessage());
        }
    }

    /** This node's own line. */
    public Entry myself() {
        return nodes.stream().filter(node -> node.flags().contains(NodeFlag.MYSELF)).findFirst().orElseThrow();
    }

    /** Whether this node owns, moves or replicates slots. */
    public boolean hasPartInData() {
        return !myself().slots().isEmpty() || myself().primary() != null
                || !migrating.isEmpty() || !importing.isEmpty() || !handOvers.isEmpty();
    }

    /** The content of the file, including its checksum. */
    public String text() {
        return NodesFileText.write(this);
    }
}
