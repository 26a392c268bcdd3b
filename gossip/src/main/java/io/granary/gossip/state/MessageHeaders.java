package io.granary.gossip.state;

import io.granary.gossip.BusHeader;
import io.granary.gossip.GossipSettings;
import io.granary.gossip.NodeFlag;
import io.granary.slots.SlotSet;

/** What every message says about this node: its name, role, epochs, offset and slots. */
final class MessageHeaders {

    private final ClusterState state;

    /** A random number of this process. */
    private final long boot;

    private long sequence;

    MessageHeaders(ClusterState state) {
        this.state = state;
        this.boot = state.random.nextLong();
    }

    /** How many messages this process has numbered. */
    long sequence() {
        return sequence;
    }

    /** The slots that this node may tell others a node owns. Slots that the owner has stopped claiming are left out. */
    SlotSet claimsOf(Node owner) {
        SlotSet claimed = owner.slots().minus(state.abandoned());
        return owner == state.myself ? claimed.minus(state.handOver.untold).minus(state.open.unstored) : claimed;
    }

    BusHeader next() {
        return next(0);
    }

    /**
     * The header of a message that is sent only when the present state is on disk. So it may contain an epoch that is not
     * stored yet.
     */
    BusHeader nextAfterSave(int messageFlags) {
        BusHeader header = next(messageFlags);
        return header.isPrimary() ? header.with(state.myself.configEpoch()) : header;
    }

    private BusHeader next(int messageFlags) {
        Node me = state.myself;
        boolean paused = state.failover.pausedOffset >= 0;
        // Until its election is on disk, a new primary continues to speak as the replica that it was.
        Node succeeded = state.failover.succeeded;
        boolean silent = succeeded != null;
        Node primary = silent ? succeeded : me.primary;
        Node claimant = primary == null || silent ? me : primary;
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
                BusHeader.READS_SHORT_HEADERS | (silent
                        ? NodeFlag.bits(me.flags) ^ NodeFlag.PRIMARY.bit() ^ NodeFlag.REPLICA.bit() : NodeFlag.bits(me.flags)),
                state.downReason.isEmpty(),
                messageFlags | BusHeader.EXTENSIONS | BusHeader.READS_PIECES | BusHeader.TELLS_ALL_OWNERS | BusHeader.COMPARES_OWNERS
                        | (state.data.nodesFile() == RecoveryState.NodesFileState.TRUSTED ? 0 : BusHeader.RECALLS)
                        | (paused ? BusHeader.PAUSED : 0) | (state.handOver.abstains ? BusHeader.ABSTAINS : 0)
                        | BusHeader.COUNTS_NAMED_VOTERS | BusHeader.STORES_RECORDS | (me.witness ? BusHeader.WITNESS : 0)
                        | BusHeader.KEEPS_RECORDS | (settings.promised() ? BusHeader.HAS_PROMISE : 0),
                stamp(0, 0));
    }

    /** The data for other Granary nodes in the message that was numbered last. */
    BusHeader.Stamp stamp(long answered, int pledgeMs) {
        // a node that would be a primary again after a crash is no bystander
        boolean standing = state.failover.standing || state.failover.succeeded != null || !state.out.isStored(state.failover.demotedFrom)
                || state.records.hasUnclaimedTerm();
        return new BusHeader.Stamp(boot, sequence, answered, pledgeMs, standing, state.data.isBehind(), false, state.myself.historyEpoch);
    }
}
