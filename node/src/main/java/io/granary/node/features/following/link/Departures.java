package io.granary.node.features.following.link;

import io.granary.node.features.following.link.UpstreamTopology.Members;
import java.util.Collection;
import java.util.concurrent.TimeUnit;

/**
 * Lets slots leave a shard of the upstream only after its link has seen that the primary still has the history of the copy. While the line
 * was cut, the primary may have lost its data before the slots moved. The cluster then has their only copy.
 *
 * <p>A primary that has given away all its slots becomes a replica, and forgets its history. It counts as one of the {@link LostShards}
 * unless its link has seen the history shortly before.
 */
final class Departures {

    private static final long SHORTLY_NANOS = TimeUnit.SECONDS.toNanos(10);

    private boolean noticed;
    private long noticedNanos;

    /** Whether the links may take the slots that the upstream names now. */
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
            } else if (!link.sawHistorySince(noticedNanos - SHORTLY_NANOS)) {
                lost.hasHistory(shard, false);
            }
        }
        noticed = any;
        return allowed;
    }
}
