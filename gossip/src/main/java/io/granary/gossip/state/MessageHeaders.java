package io.granary.gossip.state;

import io.granary.gossip.BusHeader;
import io.granary.gossip.GossipSettings;
import io.granary.gossip.NodeFlag;
import io.granary.slots.SlotSet;

/** Builds the header of each outgoing message: this node's ID, role, epochs, offset and slots. */
final class MessageHeaders {

    private final ClusterState state;

    /** The boot ID: a random number that identifies this process. */
    private final long boot;

    private long sequence;

    MessageHeaders(ClusterState state) {
        this.state = state;
        this.boot = state.random.nextLong();
    }

    /** The sequence number of this process's last message. */
    long sequence() {
        return sequence;
    }

    /** The slots that this node may advertise for an owner, which excludes those that the owner has stopped claiming. */
    SlotSet claimsOf(Node owner) {
        SlotSet claimed = owner.slots().minus(state.abandoned());
        return owner == state.myself ? claimed.minus(state.handOver.unannounced).minus(state.open.unannounced()) : claimed;
    }

    BusHeader next() {
        return next(0);
    }

    /** The header of a message that is sent only when the current state is on disk, so it may contain an epoch that is not stored yet. */
    BusHeader nextAfterSave(int messageFlags) {
        BusHeader header = next(messageFlags);
        return header.isPrimary() ? header.with(state.myself.configEpoch()) : header;
    }

    private BusHeader next(int messageFlags) {
        Node me = state.myself;
        boolean paused = state.failover.pausedOffset >= 0;
        // Until its election is on disk, a new primary still describes itself as a replica.
        Node succeeded = state.failover.replacedPrimary;
        boolean unpublished = succeeded != null;
        Node primary = unpublished ? succeeded : me.primary;
        Node claimant = primary == null || unpublished ? me : primary;
        GossipSettings settings = state.settings;
        sequence++;
        return new BusHeader(
                me.id,
                state.currentEpoch(),
                primary == null ? Math.min(me.configEpoch(), state.storedConfigEpoch) : primary.configEpoch(),
                paused ? state.failover.pausedOffset : me.offset,
                claimsOf(claimant),
                primary == null ? null : primary.id,
                settings.announceIp(),
                settings.tlsCluster() ? settings.tlsPort() : settings.port(),
                settings.tlsCluster() ? settings.port() : settings.tlsPort(),
                settings.busPort(),
                BusHeader.READS_SHORT_HEADERS | (unpublished
                        ? NodeFlag.bits(me.flags) ^ NodeFlag.PRIMARY.bit() ^ NodeFlag.REPLICA.bit() : NodeFlag.bits(me.flags)),
                state.downReason.isEmpty(),
                messageFlags | BusHeader.EXTENSIONS | BusHeader.READS_PIECES | BusHeader.SENDS_ALL_OWNERS | BusHeader.COMPARES_OWNERS
                        | (state.data.nodesFile() == RecoveryState.NodesFileState.TRUSTED ? 0 : BusHeader.RECOVERING)
                        | (paused ? BusHeader.PAUSED : 0) | (state.handOver.abstains ? BusHeader.ABSTAINS : 0)
                        | BusHeader.COUNTS_NAMED_VOTERS | (me.witness ? BusHeader.WITNESS : 0)
                        | BusHeader.KEEPS_RECORDS | BusHeader.EXTENDS_PLEDGES | (settings.promised() ? BusHeader.HAS_PROMISE : 0),
                stamp(0, 0));
    }

    /** The stamp for the message with the last sequence number. */
    BusHeader.Stamp stamp(long replyTo, int pledgeMs) {
        // a node that would be a primary again after a crash is no follower
        boolean campaigning = state.failover.campaigning || state.failover.replacedPrimary != null
                || !state.out.isStored(state.failover.demotedFrom)
                || state.records.hasUnclaimedTerm();
        return new BusHeader.Stamp(boot, sequence, replyTo, pledgeMs, campaigning, state.data.isBehind(), false, state.myself.historyEpoch);
    }
}
