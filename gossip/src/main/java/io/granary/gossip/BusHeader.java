package io.granary.gossip;

import io.granary.slots.SlotSet;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The header of every message, which describes its sender.
 *
 * @param currentEpoch the current epoch of the sender
 * @param configEpoch the config epoch of the sender, or of its primary if it is a replica
 * @param offset the replication offset of the sender
 * @param slots the slots that the sender claims; a replica sends those of its primary
 * @param primary the node that the sender replicates; null for a primary
 * @param ip the announced address; if it is empty, the receiver uses the source address of the connection
 * @param port the client port; with tls-cluster the one for TLS
 * @param secondPort the other client port (TLS or plain); 0 if there is none
 * @param flags bits of {@link NodeFlag}, and {@link #READS_SHORT_HEADERS}
 * @param ok whether the cluster state of the sender is ok
 * @param messageFlags {@link #PAUSED}, {@link #FORCE_ACK}, {@link #EXTENSIONS}
 * @param stamp fields that only Granary nodes send; null from Redis and Valkey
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
    /**
     * Before a vote, the sender sends the candidate the epochs and slots of all primaries. Redis and Valkey do not. With
     * {@code cluster-promise}, release 0.7 admits only nodes with this flag.
     */
    public static final int SENDS_ALL_OWNERS = 1 << 17;
    /** The sender grants no votes and no pledges, because its claim changes the set of voters and is not confirmed yet. */
    public static final int ABSTAINS = 1 << 18;

    /** The sender has {@code cluster-promise}. */
    public static final int HAS_PROMISE = 1 << 19;
    /** The sender stores no data ({@code cluster-witness}). */
    public static final int WITNESS = 1 << 22;
    /** The sender understands a {@link VoterList}. Redis and Valkey do not. */
    public static final int COUNTS_NAMED_VOTERS = 1 << 23;

    /** The sender updates a node that has missed slot owners. Redis and Valkey do not. */
    public static final int COMPARES_OWNERS = 1 << 24;

    /** The sender has restarted, and does not know yet whether its nodes file is up to date. */
    public static final int RECOVERING = 1 << 25;

    /** The sender stores and forwards each {@link InSyncRecord}, as every Granary node does. Redis and Valkey do not. */
    public static final int KEEPS_RECORDS = 1 << 27;

    /** The sender requests and grants pledges that are longer than the default, and waits for them as a new voter. */
    public static final int EXTENDS_PLEDGES = 1 << 28;

    /**
     * The fields that Granary nodes exchange in header bytes that Redis and Valkey leave zero and do not read.
     *
     * @param boot the boot ID: a random number that identifies the sender's process
     * @param sequence orders the messages with the same boot ID
     * @param replyTo the sequence number of the ping to which this message replies; 0 if it is no reply
     * @param pledgeMs how long the sender pledges not to vote against the receiver, from when it received the ping; in a ping: the
     *     duration that the sender requests, or 0 for the default; at most {@link #PLEDGE_LIMIT_MS}
     * @param campaigning whether the sender is a candidate, or has been elected or replaced and has not stored that yet
     * @param behind whether the sender is a primary that has lost data and waits for a replica to replace it
     * @param confirmation in a ping: the receiver must reply only when its current state is on disk; in the reply: it is, and the sender
     *     agrees with all claims in the ping; in a vote request: the candidate takes over only after its primary has confirmed that its
     *     writes are paused
     * @param historyEpoch see {@link ReplicationStatus#epoch}
     */
    public record Stamp(
            long boot, long sequence, long replyTo, int pledgeMs, boolean campaigning, boolean behind, boolean confirmation,
                    long historyEpoch) {

        public static final int PLEDGE_LIMIT_MS = 0xffff;

        public Stamp {
            if (pledgeMs < 0 || pledgeMs > PLEDGE_LIMIT_MS) {
                throw new IllegalArgumentException("pledge of " + pledgeMs + " ms");
            }
        }

        public Stamp asConfirmation() {
            return new Stamp(boot, sequence, replyTo, pledgeMs, campaigning, behind, true, historyEpoch);
        }
    }

    /** The stamp of a message that is known to come from a Granary node. */
    public Stamp requireStamp() {
        return Objects.requireNonNull(stamp, "the sender is no Granary node");
    }

    public BusHeader with(Stamp newStamp) {
        return with(slots, configEpoch, newStamp);
    }

    public BusHeader with(long newConfigEpoch) {
        return with(slots, newConfigEpoch, stamp);
    }

    public BusHeader with(SlotSet newSlots) {
        return with(newSlots, configEpoch, stamp);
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

    public ReplicationMode replicationMode() {
        if (stamp == null) {
            return ReplicationMode.FOREIGN;
        }
        if (has(HAS_PROMISE)) {
            return ReplicationMode.SYNCHRONOUS;
        }
        if (stamp.behind()) {
            return ReplicationMode.UNKNOWN;
        }
        // the release that extends pledges has also changed the default
        return has(EXTENDS_PLEDGES) ? ReplicationMode.ASYNCHRONOUS : ReplicationMode.ASYNCHRONOUS_BY_DEFAULT;
    }

    public boolean isPrimary() {
        return primary == null;
    }

    /** Whether this is the vote request of a candidate that replaces this primary only after the primary has paused its writes. */
    public boolean awaitsPauseOf(NodeId node) {
        return stamp != null && stamp.confirmation() && node.equals(primary);
    }
}
