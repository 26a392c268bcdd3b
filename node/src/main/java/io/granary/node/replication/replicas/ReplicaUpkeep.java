package io.granary.node.replication.replicas;

import io.granary.node.config.OutputBufferLimits;
import io.granary.node.log.NodeLog;
import io.granary.node.process.Grant;
import io.granary.node.process.MemoryBudget;
import io.granary.node.process.MemoryConsumer;
import io.granary.node.process.MemoryPart;
import io.granary.node.system.Clock;
import java.util.concurrent.TimeUnit;

/**
 * The regular work for replicas: sends pings, and drops replicas that are silent or too far behind. As replicationCron in Redis's
 * replication.c.
 */
final class ReplicaUpkeep {

    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final ReplicaLinks links;
    private final ReplicaSettings settings;
    private final StreamRequests requests;
    private final FullSyncs fullSyncs;
    private final SlowReplicas slow;
    private final SyncCounts counts;
    private final Backlog backlog;
    private final GoodReplicas good;
    private final WriteThrottle throttle;
    private final MemoryBudget memory;
    private final Clock clock;
    private final NodeLog log;
    private long seconds;
    private long secondNanos;

    ReplicaUpkeep(
            ReplicaLinks links, ReplicaSettings settings, StreamRequests requests, FullSyncs fullSyncs, SlowReplicas slow,
            SyncCounts counts, Backlog backlog, GoodReplicas good, WriteThrottle throttle, MemoryBudget memory, Clock clock, NodeLog log) {
        this.links = links;
        this.settings = settings;
        this.requests = requests;
        this.fullSyncs = fullSyncs;
        this.slow = slow;
        this.counts = counts;
        this.backlog = backlog;
        this.good = good;
        this.throttle = throttle;
        this.memory = memory;
        this.clock = clock;
        this.log = log;
        secondNanos = clock.nanos();
    }

    /** There are new bytes to send. Any thread may call this that holds no lock. For {@code first} see {@link LogSender#wake}. */
    void wake(boolean first) {
        // the backlog is kept in any case, so no limit is below it
        long harmlessBytes = Math.min(settings.backlogBytes(), WriteThrottle.WAITING_BYTES_MIN);
        for (ReplicaLink link : links.all()) {
            if (link.waitingBytes() > harmlessBytes) {
                link.checkSpool();
                throttle.check(link);
                limit(link);
            }
            link.wake(first);
        }
    }

    private void limit(ReplicaLink link) {
        OutputBufferLimits.Limit limit = settings.output();
        long waiting = link.memoryBytes();
        if (limit.hard() != 0 && link.limitedBytes() > limit.hard()) {
            dropIfSlow(link, limit);
        }
        if (memory.pressure().stops(MemoryConsumer.BACKLOG) && !link.isGone()
                && memory.request(MemoryPart.LOG, waiting - settings.backlogBytes()) == Grant.NEVER && link.drop()) {
            // a higher limit would not help, so the problem replica-slow must not learn of these bytes
            slow.dropped(link.name(), 0, clock.nanos());
            counts.tooSlow();
            log.warning("Disconnecting replica " + link.name() + " (" + link.phase().text() + "), for which " + waiting
                    + " bytes wait, because " + memory.report().shortage());
        }
    }

    private void dropIfSlow(ReplicaLink link, OutputBufferLimits.Limit limit) {
        // most replicas keep up, and then their limit does not matter
        long allowance = link.waitingBytes() == 0 ? 1 : slow.allowance(link.name());
        if (link.isGone() || !link.tooSlow(limit, allowance) || !link.drop()) {
            return;
        }
        slow.dropped(link.name(), link.waitingBytes(), clock.nanos());
        counts.tooSlow();
        log.warning("Client " + link.text() + " scheduled to be closed ASAP for overcoming of output buffer limits. "
                + link.waitingBytes() + " bytes wait for replica " + link.name() + " (" + link.phase().text()
                + "); it may be up to " + slow.allowance(link.name()) + " times the limit behind when it comes back");
    }

    /** Called ten times a second, or once in an idle node, always on the same event loop. */
    void tick() {
        for (ReplicaLink link : links.all()) {
            dropIfSlow(link, settings.output());
        }
        fullSyncs.look();
        long passed = (clock.nanos() - secondNanos) / SECOND_NANOS;
        if (passed > 0) {
            // missed seconds are skipped
            secondNanos += passed * SECOND_NANOS;
            everySecond();
        }
        wake(false);
    }

    /** Whether a replica waits for a full sync, or for bytes that were not sent yet. */
    boolean isUrgent() {
        for (ReplicaLink link : links.all()) {
            if (!link.isOnline() || link.waitingBytes() > 0) {
                return true;
            }
        }
        return false;
    }

    private void everySecond() {
        seconds++;
        settings.fitBuffers();
        if (seconds % settings.pingSeconds() == 0 && !links.isEmpty()) {
            requests.ping();
        }
        fullSyncs.keepAlive();
        for (ReplicaLink link : links.all()) {
            if (link.timedOut(settings.timeoutNanos())) {
                log.warning("Disconnecting timedout replica (streaming sync): " + link.name());
                link.close();
            }
            slow.keepsUp(link.name(), link.inStepNanos(settings.output()));
        }
        backlog.giveUpUnused();
        good.recount();
    }
}
