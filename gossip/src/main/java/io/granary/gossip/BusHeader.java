package io.granary.gossip;

import io.granary.slots.SlotSet;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The header of every message: facts about its sender.
 *
 * @param currentEpoch the current epoch that the sender knows
 * @param configEpoch the config epoch of the sender, or of its primary if it is a replica
 * @param offset its replication offset
 * @param slots the slots that the sender claims; a replica sends those of its primary
 * @param primary the node that the sender replicates, null for a primary
 * @param ip the announced address; if it is empty, the receiver takes the address from which the sender has connected
 * @param port the client port; with tls-cluster the one for TLS
 * @param secondPort the other client port (TLS or plain), 0 if there is none
 * @param flags bits of {@link NodeFlag}, and {@link #READS_SHORT_HEADERS}
 * @param ok whether the cluster serves commands from the sender's point of view
 * @param messageFlags {@link #PAUSED}, {@link #FORCE_ACK}, {@link #EXTENSIONS}
 * @param stamp data that only Granary nodes send; null from redis-server and Valkey nodes
 */
public record BusHeader(
        NodeId sender,
        long currentEpoch,
        long configEpoch,
        long offset,
        SlotSet slots,
        @Nullable NodeId primary,
        String ip,
        int port,
        int secondPort,
        int busPort,
        int flags,
        boolean ok,
        int messageFlags,
        @Nullable Stamp stamp) {

    /** In the flags: the sender reads published messages with Valkey's short header. */
    public static final int READS_SHORT_HEADERS = 1 << 11;

    /** Writes are paused for a manual failover. */
    public static final int PAUSED = 1;

    /** Vote even if the primary is up. */
    public static final int FORCE_ACK = 2;

    /** The sender supports ping extensions. The extensions that the message counts follow the gossip. */
    public static final int EXTENSIONS = 4;

    /**
     * The sender can read long messages in pieces ({@code MessagePiece}). Only Granary nodes use this flag. Its byte is always
     * zero in messages of other nodes.
     */
    public static final int READS_PIECES = 1 << 16;
    /** Before a vote, the sender tells the candidate the epochs and slots of all primaries. Redis and Valkey do not. */
    public static final int TELLS_ALL_OWNERS = 1 << 17;
    /** The sender gives no votes and no pledges, because its claim changes the set of voters and is not confirmed yet. */
    public static final int ABSTAINS = 1 << 18;

    /** The sender has {@code cluster-promise}. */
    public static final int HAS_PROMISE = 1 << 19;
    /** The sender takes no data ({@code cluster-witness}). */
    public static final int WITNESS = 1 << 22;
    /** The sender understands a {@link VoterList}. Redis and Valkey do not. */
    public static final int COUNTS_NAMED_VOTERS = 1 << 23;

    /** The sender tells a node the owners that it has missed. Redis and Valkey do not. */
    public static final int COMPARES_OWNERS = 1 << 24;

    /** The sender has started again, and does not know yet whether its nodes file is its last one. */
    public static final int RECALLS = 1 << 25;

    /** The sender stores and passes on each {@link InSyncRecord}. Redis and Valkey do not. */
    public static final int STORES_RECORDS = 1 << 26;

    /** The sender keeps its records beside Redis and Valkey. Release 0.6 raises the fence with each of their messages. */
    public static final int KEEPS_RECORDS = 1 << 27;

    /**
     * Data that Granary nodes exchange in header bytes that Redis and Valkey leave zero and do not read. {@code boot} is a
     * random number of the process. Two messages with the same {@code boot} are ordered by {@code sequence}.
     *
     * @param answered the sequence number of the ping that this message answers, 0 if it answers none
     * @param pledgeMs how long the sender pledges not to vote against the receiver, counted from when the sender received the
     *     ping; 0 to {@link #PLEDGE_LIMIT_MS}
     * @param standing whether the sender stands for election, or has been elected or replaced and has not stored that yet
     * @param behind whether the sender is a primary that has lost data and waits for a replica to replace it
     * @param sure in a ping: the receiver must answer only when its present state is on disk; in the answer: this is so, and
     *     the sender agrees with all claims in the ping; in a request for votes: the candidate does not take over before its
     *     primary has paused its writes
     * @param historyEpoch see {@link ReplicationStatus#epoch}
     */
    public record Stamp(
            long boot, long sequence, long answered, int pledgeMs, boolean standing, boolean behind, boolean sure, long historyEpoch) {

        public static final int PLEDGE_LIMIT_MS = 0xffff;

        public Stamp {
            if (pledgeMs < 0 || pledgeMs > PLEDGE_LIMIT_MS) {
                throw new IllegalArgumentException("pledge of " + pledgeMs + " ms");
            }
        }

        /** A message that is no answer. */
        public Stamp(long boot, long sequence) {
            this(boot, sequence, 0, 0, false, false, false);
        }

        /** From a node that does not know the epoch of its history. */
        public Stamp(long boot, long sequence, long answered, int pledgeMs, boolean standing, boolean behind, boolean sure) {
            this(boot, sequence, answered, pledgeMs, standing, behind, sure, ReplicationStatus.NO_EPOCH);
        }

        public Stamp asSure() {
            return new Stamp(boot, sequence, answered, pledgeMs, standing, behind, true, historyEpoch);
        }
    }

    /** The stamp of a message that is known to come from a Granary node. */
    public Stamp requireStamp() {
        return Objects.requireNonNull(stamp, "the sender is no Granary node");
    }

    public BusHeader with(Stamp newStamp) {
        return with(configEpoch, newStamp);
    }

    public BusHeader with(long newConfigEpoch) {
        return with(newConfigEpoch, stamp);
    }

    public BusHeader with(SlotSet newSlots) {
        return with(newSlots, configEpoch, stamp);
    }

    private BusHeader with(long newConfigEpoch, @Nullable Stamp newStamp) {
        return with(slots, newConfigEpoch, newStamp);
    }

    private BusHeader with(SlotSet newSlots, long newConfigEpoch, @Nullable Stamp newStamp) {
        return new BusHeader(
                sender,
                currentEpoch,
                newConfigEpoch,
                offset,
                newSlots,
                primary,
                ip,
                port,
                secondPort,
                busPort,
                flags,
                ok,
                messageFlags,
                newStamp);
    }

    public boolean is(NodeFlag flag) {
        return (flags & flag.bit()) != 0;
    }

    public boolean readsShortHeaders() {
        return (flags & READS_SHORT_HEADERS) != 0;
    }

    public boolean has(int messageFlag) {
        return (messageFlags & messageFlag) != 0;
    }

    public boolean isPrimary() {
        return primary == null;
    }

    /**
     * Whether this is a request for votes of a candidate that will replace this primary only after the primary has paused its
     * writes.
     */
    public boolean spares(NodeId node) {
        return stamp != null && stamp.sure() && node.equals(primary);
    }
}
