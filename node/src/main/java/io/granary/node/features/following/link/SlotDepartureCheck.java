package io.granary.node.features.following.link;

import io.granary.node.features.following.link.UpstreamTopology.Members;
import java.util.Collection;
import java.util.concurrent.TimeUnit;

/**
 * Lets slots leave a shard of the upstream only after its link has seen that the primary still has the history of the copy. During a
 * network partition, the primary may have lost its data before the slots moved. The cluster then has their only copy.
 *
 * <p>A primary that has given away all its slots becomes a replica, and forgets its history. It counts as one of the {@link LostShards}
 * unless its link has seen the history shortly before.
 */
final class SlotDepartureCheck {

    private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private boolean noticed;
    private long noticedNanos;

    /** Whether the links may adopt the slots that the upstream reports now. */
    boolean allow(Members now, long nowNanos, Collection<Link> links, LostShards lost) {
        boolean any = false;
        boolean allowed = true;
        for (Link link : links) {
            UpstreamShard shard = link.shard();
            if (!now.alive().contains(shard.id()) || LostShards.hasOwner(shard, shard.slots(), now)) {
                continue;
            }
            noticedNanos = noticed || any ? noticedNanos : nowNanos;
            any = true;
            if (now.shards().stream().anyMatch(shard::isContinuedBy)) {
                allowed &= link.sawHistorySince(noticedNanos);
            } else if (!link.sawHistorySince(noticedNanos - RECENT_NANOS)) {
                lost.hasHistory(shard, false);
            }
        }
        noticed = any;
        return allowed;
    }
}
