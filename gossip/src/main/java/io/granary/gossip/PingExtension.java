package io.granary.gossip;

import io.granary.slots.SlotSet;
import java.util.List;

/** The extensions of a heartbeat, which carry what the fixed header has no fields for. */
public sealed interface PingExtension {

    record Hostname(String name) implements PingExtension {}

    record HumanName(String name) implements PingExtension {}

    /** The availability zone of the sender. */
    record Zone(String name) implements PingExtension {}

    /** The {@link ReplicaPriority} of the sender, unless it is the default. Only Granary nodes exchange this. */
    record Priority(int value) implements PingExtension {}

    /** An IP address of the sender's {@link ClientAddress}. */
    record ClientIp(boolean ipv6, String ip) implements PingExtension {}

    /** A port of the sender's {@link ClientAddress}. */
    record ClientPort(boolean tls, int port) implements PingExtension {}

    /** A node that was forgotten. Gossip must not add it again for {@code ttlS} seconds. */
    record ForgottenNode(NodeId id, long ttlS) implements PingExtension {}

    /** What the sender knows about slot owners and voters. Only nodes with {@link BusHeader#COMPARES_OWNERS} exchange this. */
    sealed interface OfOwners extends PingExtension
            permits VotingShards, KnownClaims, ReturnedClaim, KnownVoters, ShardOf, VoterMessage, InSyncRecord, Fence, Copy,
                    Machine, RemainingPledges {}

    /** In a reply: the time after which all extended pledges that the sender has requested have expired. Omitted if it is 0. */
    record RemainingPledges(int ms) implements OfOwners {}

    /** Each {@link InSyncRecord} of an earlier term is void. */
    record Fence(long term) implements OfOwners {}

    /** The sender's copy of the data of a shard. */
    record Copy(String shard, LogPosition position, Intact intact) implements OfOwners {}

    /** The {@code machine-name} of the sender, which may be empty. */
    record Machine(String name) implements OfOwners {}

    /** The latest voter list that the sender knows. Each request and each reply contains it, unless it is {@link VoterList#FIRST}. */
    record KnownVoters(VoterList list) implements OfOwners {}

    /** The shard of a third node, for a new voter that may never have received a message from that node. */
    record ShardOf(NodeId node, String shard) implements OfOwners {}

    /** A digest of the IDs of all shards with slots. */
    record VotingShards(long digest) implements OfOwners {}

    /** For each primary with slots, a fingerprint of its ID, config epoch and slots, and one for each in-sync record. */
    record KnownClaims(List<Long> fingerprints) implements OfOwners {
        public static final KnownClaims NONE = new KnownClaims(List.of());
    }

    /** The last known claim of the receiver, which {@linkplain BusHeader#RECOVERING may have lost it}. */
    record ReturnedClaim(String shard, long configEpoch, SlotSet slots) implements OfOwners {}

    /** 40 hexadecimal digits. */
    record ShardId(String id) implements PingExtension {}

    /** Another node of the receiver's shard. Only a Granary node gets this, while the primary of that shard may have lost data. */
    record ShardMember(NodeId id) implements PingExtension {}

    /** The receiver has restarted, and has as much data as the winner of a normal failover. Sent only while the voters are named. */
    record Vouched() implements PingExtension {}

    /** {@link ReplicationStatus#epoch}, if the history is too old for the header's field. Only Granary nodes exchange this. */
    record HistoryEpoch(long epoch) implements PingExtension {}

    /** Slots that the sender is granting, or a grant of another node that the sender knows. Only Granary nodes exchange this. */
    record Granted(SlotGrant grant) implements PingExtension {}

    /**
     * The keyspace events to which clients of the sender are subscribed. Only Granary nodes exchange this.
     *
     * @param names the events, in a form that only the code outside of the state machine interprets; each character stands for
     *     a byte
     */
    record EventInterest(String names) implements PingExtension {}

    /**
     * The version of the document with users, functions and settings that the sender has. Only Granary nodes exchange this.
     *
     * @param version a text that only the code outside of the state machine interprets; each character stands for a byte
     */
    record SharedVersion(String version) implements PingExtension {}
}
