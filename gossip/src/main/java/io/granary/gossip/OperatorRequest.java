package io.granary.gossip;

import io.granary.slots.SlotSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A change that an operator asks for with a CLUSTER command; checked and answered by the machine. */
public sealed interface OperatorRequest {

    /**
     * The ports are unchecked, so that the error can name them.
     *
     * @param expected the only node that may join at this address; null for any node
     */
    record Meet(String ip, long port, long busPort, @Nullable NodeId expected) implements OperatorRequest {
        public Meet(String ip, long port, long busPort) {
            this(ip, port, busPort, null);
        }
    }

    /** The slot numbers are in range and in the order of the command. A repeated slot is refused here. */
    record AddSlots(int[] slots) implements OperatorRequest {}

    /** As {@link AddSlots}. */
    record DelSlots(int[] slots) implements OperatorRequest {}

    /** Refused by the caller while the node holds keys. */
    record FlushSlots() implements OperatorRequest {}

    /** {@code id} as the operator wrote it. */
    record Forget(String id) implements OperatorRequest {}

    /** Not negative, the caller sees to that. */
    record SetConfigEpoch(long epoch) implements OperatorRequest {}

    /** Answers {@code BUMPED n} or {@code STILL n}. */
    record BumpEpoch() implements OperatorRequest {}

    /** Refused by the caller while a primary holds keys. */
    record Reset(boolean hard) implements OperatorRequest {}

    record SaveConfig() implements OperatorRequest {}

    /**
     * Changes the list of voters. The answer comes when the change is complete, or after ten seconds.
     *
     * @param ids as the operator wrote them; empty for the primaries with slots
     * @param force without the old voters, whose majority is lost
     */
    record SetVoters(List<String> ids, boolean force) implements OperatorRequest {}

    /** Answers the number of failure reports. */
    record CountFailureReports(String id) implements OperatorRequest {}

    /** {@code keysHeld}: whether this node holds keys. */
    record Replicate(String id, boolean keysHeld) implements OperatorRequest {}

    /**
     * A replica leaves its primary and becomes a primary without slots, in a shard of its own. The answer is {@link #LEFT} if this node
     * was a replica. Only then the caller may delete its data.
     */
    record ReplicateNoOne() implements OperatorRequest {

        public static final String LEFT = "LEFT";
    }

    record Failover(FailoverKind kind) implements OperatorRequest {}

    /** How a replica takes over from its primary. */
    enum FailoverKind {
        /** The primary pauses its writes until the replica has them all. */
        AGREED,
        /** The primary is not asked, since it may be down; the other primaries are. */
        FORCE,
        /** The replica takes over without asking another node. */
        TAKEOVER
    }

    /** CLUSTER SETSLOT: one slot that is moved key by key. */
    sealed interface SetSlot extends OperatorRequest {

        int slot();
    }

    record SetSlotMigrating(int slot, String target) implements SetSlot {}

    record SetSlotImporting(int slot, String source) implements SetSlot {}

    record SetSlotStable(int slot) implements SetSlot {}

    /** {@code keysLeft}: whether this node still holds keys of the slot. */
    record SetSlotNode(int slot, String owner, boolean keysLeft) implements SetSlot {}

    /**
     * From the node itself: its replicas know that a slot which its target has abandoned is migrating to {@code holder} again, so this node
     * may claim it. Refused for any other slot.
     */
    record Reclaim(int slot, String holder) implements SetSlot {}

    /**
     * From the node itself: it is about to add a slot of which {@code holder} may have keys, so the slot must be migrating there. Its claim
     * is withheld until {@link AnnounceClaim}.
     */
    record Reopen(int slot, String holder) implements SetSlot {}

    /** From the node itself: its claim of a slot that it has {@linkplain Reopen reopened} can no longer delete or hide keys. */
    record AnnounceClaim(int slot) implements OperatorRequest {}

    /** From the node itself: a move key by key has left keys of these slots here, although they are closed and belong to other shards. */
    record StrayKeys(SlotSet slots) implements OperatorRequest {}

    /** Asks whether a request would be refused, and changes no slot. It waits for the config epoch that the request needs. */
    record Rehearse(SetSlot request) implements OperatorRequest {}

    /** Sent to a replica: its primary is about to execute this request. The replica never refuses it. */
    record FromPrimary(SetSlot request) implements OperatorRequest {}

    /**
     * The steps in which two primaries hand over slots whose data has been copied; see {@code HandOver}. A step may have to
     * wait for other nodes. It is answered when its changes are on disk.
     */
    sealed interface HandOverStep extends OperatorRequest {

        /** The job's name, 40 hexadecimal digits, chosen by the source. */
        String job();
    }

    /**
     * Sent to the target before the data, and again when the data is complete: these slots will come from {@code source}. The
     * answer is the config epoch in which the target would claim them. From the first answer on, the import is on disk and
     * survives a restart ({@link HandOvers.Import}), until {@link ClaimSlots} or {@link ForgetImport}.
     */
    record PrepareClaim(String job, SlotSet slots, NodeId source) implements HandOverStep {}

    /**
     * Sent to the source when {@code target} has all data of the slots and has said in which epoch it will claim them.
     * Meanwhile the source begins no write to these slots. After the answer OK, the slots are {@linkplain HandOvers#frozen
     * frozen}, even after a restart. The driver then sends {@link ClaimSlots} to the primary of the target's shard until it
     * gives a final answer. After an error nothing is granted, and writes may continue unless the view says that the slots are
     * frozen. The request is refused while another grant of this node is open.
     */
    record GrantSlots(String job, SlotSet slots, NodeId target, long epoch) implements HandOverStep {}

    /**
     * Sent to the source while writes still continue: this grant will follow in a moment. The answer is OK once a majority of
     * primaries knows of it, so that the grant itself does not have to wait for them. The announcement expires after {@code
     * Grants.ANNOUNCED_MS}.
     */
    record AnnounceGrant(GrantSlots grant) implements HandOverStep {

        @Override
        public String job() {
            return grant.job();
        }
    }

    /**
     * Sent to the source when the target has said that it will not claim the slots (it has answered {@link ClaimSlots} with
     * {@code NOCLAIM}), or when an operator knows that the target is gone for good. The answer is OK when the source may safely
     * write to the slots again and the view says so. If nothing was granted, the answer comes at once. After an error the grant
     * remains open.
     */
    record RevokeGrant(String job) implements HandOverStep {}

    /**
     * Sent to the source when the target has answered {@link ClaimSlots} with OK. Until now the source has kept the keys of the
     * slots, even if the view names another owner. They are deleted now, or as soon as the view names another owner.
     */
    record EndGrant(String job) implements HandOverStep {}

    /**
     * Sent to the target when the source has granted the slots. It may be repeated. OK: this node owns the slots, and the view
     * says so, so writes may begin. {@code NOCLAIM ...}: this node does not claim them for this job and never will. After any
     * other error, the driver asks again. An unknown job is answered as well: with OK if this node owns the slots anyway, or
     * has handed them on since.
     *
     * @param source the node that has granted the slots, or now leads its shard
     * @param sourceEpoch the config epoch of {@code source}, which this node may not know yet. If the view names a node of the
     *     same shard as the owner, in an older epoch, that node is the source's predecessor
     * @param epoch the config epoch in which the target was to claim the slots
     */
    record ClaimSlots(String job, SlotSet slots, NodeId source, long sourceEpoch, long epoch) implements HandOverStep {}

    /**
     * Sent to the target: no more data will come, and the received data is deleted. Refused while the slots are being claimed.
     */
    record ForgetImport(String job) implements HandOverStep {}
}
