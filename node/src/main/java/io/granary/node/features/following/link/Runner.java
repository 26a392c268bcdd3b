package io.granary.node.features.following.link;

import io.granary.node.fault.NodeThreads;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.link.RunnerStore.UpstreamState;
import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.node.features.following.link.UpstreamTopology.Members;
import io.granary.node.system.Signal;
import io.granary.persistence.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Makes this node follow an upstream while the plan is in force and this node owns the home slot of the link. Any later owner of this slot
 * resumes where this node has stopped. There is no thread unless the cluster has followed a server since this node started.
 */
public final class Runner implements AutoCloseable {

    private static final long PERIOD_MS = 200;
    private static final long TICK_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long UNWANTED_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final LinkServices services;
    private final Directory directory;
    private final Function<FollowPlan, UpstreamKind> kinds;
    private final Signal wakeup = new Signal();
    private final Thread thread;
    /** Held while links begin or end. */
    private final ReentrantLock polling = new ReentrantLock();
    private volatile @Nullable FollowPlan plan;
    private volatile @Nullable UpstreamTopology topology;
    /** Why this node does not follow the upstream although it is the runner, or null. */
    private volatile @Nullable String reasonToWait;
    /** Why the last poll has failed, or null. */
    private volatile @Nullable String failure;
    private @Nullable FollowPlan followed;
    /** The kind of the last plan that this node has run. */
    private @Nullable UpstreamKind lastKind;
    private ShardLinks shardLinks = new ShardLinks(Map.of());
    private volatile LostShards lostShards = new LostShards(List.of(), "");
    private final SlotDepartureCheck departures = new SlotDepartureCheck();
    private @Nullable CopyNumbers copyNumbers;
    /** What this runner has stored about the whole upstream. */
    private @Nullable UpstreamState upstreamStored;
    private final Map<String, Link> links = new ConcurrentSkipListMap<>();
    private volatile boolean closed;
    private long tickedNanos;
    /** The {@linkplain LinkServices#term term} in which this node was the runner last. */
    private int term;
    /** When this node was last the runner. */
    private long wantedNanos;
    /** Whether there may be files of links. */
    private boolean filesLeft = true;

    /** @param directory for files that this node may lose */
    public Runner(LinkServices services, Disk disk, Path directory, Function<FollowPlan, UpstreamKind> kinds) {
        this.services = services;
        thread = services.threads().unstarted("follow", this::run);
        this.directory = new Directory(disk, directory);
        this.kinds = kinds;
        wantedNanos = services.clock().nanos();
    }

    /** Called when the cluster has a new plan. Thread-safe. */
    public synchronized void planned(FollowPlan latest) {
        plan = latest;
        if (thread.getState() == Thread.State.NEW && (latest.isInForce() || directory.exists()) && !closed) {
            thread.start();
        }
        wakeup.raise();
    }

    private void run() {
        while (!closed) {
            try {
                wakeup.await(PERIOD_MS);
                polling.lockInterruptibly();
                try {
                    poll();
                } finally {
                    polling.unlock();
                }
                failure = null;
            } catch (InterruptedException _) {
                return;
            } catch (IOException notNow) {
                String reason = String.valueOf(notNow.getMessage());
                if (!reason.equals(failure)) {
                    services.log().notice("The links to followed servers wait: " + reason);
                }
                failure = reason;
            } catch (RuntimeException | Error fault) {
                services.faults().report("the links to followed servers", fault);
            }
        }
    }

    private void poll() throws IOException {
        FollowPlan latest = plan;
        if (latest == null || !runs(latest)) {
            idle(latest);
            return;
        }
        wantedNanos = services.clock().nanos();
        int now = services.term();
        if (now != term) {
            // another node may have been the runner since the last poll
            idle(latest);
            term = now;
        }
        filesLeft = true;
        UpstreamKind kind = kinds.apply(latest);
        lastKind = kind;
        kind.advance(latest, links.values());
        UpstreamTopology current = topology != null && latest.equals(followed) ? topology : start(latest, kind);
        if (current == null) {
            return;
        }
        reconcile(latest, kind, current.members());
        if (services.clock().nanos() - tickedNanos >= TICK_NANOS) {
            tick(latest, kind, current);
        } else if (upstreamStored == null || !Set.copyOf(upstreamStored.shards()).equals(Set.copyOf(lostShards.followed()))) {
            // a next runner must know each shard whose keys the cluster has
            storeUpstream(latest, current);
        }
    }

    /** Called while this node is not the runner of a plan in force. */
    private void idle(@Nullable FollowPlan latest) throws IOException {
        closeTopology();
        if (lastKind != null) {
            lastKind.idle();
        }
        reasonToWait = null;
        keepOnly(Set.of());
        if (latest != null) {
            deleteFiles(latest);
        }
    }

    /** Starts a plan with what an earlier runner has stored. Returns null if this node has to wait. */
    private @Nullable UpstreamTopology start(FollowPlan latest, UpstreamKind kind) throws IOException {
        closeTopology();
        keepOnly(Set.of());
        reasonToWait = kind.reasonToWait(latest);
        if (reasonToWait != null) {
            return null;
        }
        try (RunnerStore store = services.store(latest)) {
            UpstreamState earlier = store.upstream(latest);
            upstreamStored = earlier;
            lostShards = earlier == null ? new LostShards(List.of(), "") : new LostShards(earlier.shards(), earlier.emptied());
            shardLinks = new ShardLinks(storedShards(store));
            List<Server> servers = storedServers(latest, earlier, store);
            UpstreamTopology started = new UpstreamTopology(latest, kind.queries(latest), services, servers);
            started.learn(kind.servers());
            topology = started;
            followed = latest;
            return started;
        }
    }

    /** The servers that an earlier runner knew. The one that the plan names may have failed. */
    private static List<Server> storedServers(FollowPlan latest, @Nullable UpstreamState upstream, RunnerStore store) throws IOException {
        List<Server> servers = new ArrayList<>(upstream == null ? List.of() : upstream.servers());
        LinkState only = store.link("");
        if (only != null && only.copyNumber() >= latest.firstCopyNumber()) {
            servers.addAll(only.servers());
        }
        return servers;
    }

    /** The servers of each shard that an earlier runner followed. */
    private static Map<String, List<Server>> storedShards(RunnerStore store) throws IOException {
        Map<String, List<Server>> shards = new HashMap<>();
        for (String name : store.shards()) {
            LinkState found = store.link(name);
            shards.put(name, found == null ? List.of() : found.servers());
        }
        return shards;
    }

    /** Ensures that each shard to follow has one link. */
    private void reconcile(FollowPlan latest, UpstreamKind kind, Members members) {
        // a new runner begins with the links of the earlier one
        boolean waits = links.isEmpty() ? !members.shards().isEmpty() && !lostShards.followed().isEmpty()
                : !departures.allow(members, services.clock().nanos(), links.values(), lostShards);
        Map<String, UpstreamShard> shards = shardLinks.assign(waits ? lostShards.followed() : lostShards.next(members));
        keepOnly(shards.keySet());
        shards.forEach((name, shard) -> {
            Link known = links.get(name);
            if (known == null) {
                Link begun = new Link(latest, kind, name, shardLinks.isNew(name), shard, copyNumbers(), services, directory);
                links.put(name, begun);
                begun.start();
            } else {
                known.onTopology(shard);
            }
        });
        for (Link link : links.values()) {
            link.compare(lostShards);
            link.measureLag();
        }
    }

    /** The work of each second. */
    private void tick(FollowPlan latest, UpstreamKind kind, UpstreamTopology current) throws IOException {
        tickedNanos = services.clock().nanos();
        for (Link link : links.values()) {
            link.tick();
            if (link.shard().isPart()) {
                current.learn(link.servers());
            } else {
                current.only(link.servers());
            }
        }
        storeUpstream(latest, current);
        kind.tick(latest, links.values());
    }

    private void storeUpstream(FollowPlan latest, UpstreamTopology current) throws IOException {
        UpstreamState state = new UpstreamState(latest.firstCopyNumber(), current.known(), lostShards.followed(), lostShards.emptied());
        if (!state.equals(upstreamStored)) {
            try (RunnerStore store = services.store(latest)) {
                store.write(state);
                upstreamStored = state;
            }
        }
    }

    private void closeTopology() {
        UpstreamTopology former = topology;
        topology = null;
        if (former != null) {
            former.close();
        }
    }

    /** Deletes what an earlier run of this node has received, once another node has certainly replaced it. */
    private void deleteFiles(FollowPlan latest) throws IOException {
        if (filesLeft && (!latest.isInForce() || services.clock().nanos() - wantedNanos > UNWANTED_NANOS)) {
            directory.delete();
            filesLeft = false;
        }
    }

    private CopyNumbers copyNumbers() {
        CopyNumbers current = copyNumbers;
        if (current == null) {
            current = new CopyNumbers(services.clock(), services.view().get().myself().id().hashCode());
            copyNumbers = current;
        }
        return current;
    }

    /** Ends the links with other names than these, and those that have ended by themselves. */
    private void keepOnly(Set<String> names) {
        for (Map.Entry<String, Link> each : Map.copyOf(links).entrySet()) {
            if (!names.contains(each.getKey()) || each.getValue().hasEnded()) {
                links.remove(each.getKey());
                each.getValue().close();
            }
        }
    }

    /** Whether this node is the runner of a plan that is in force. */
    public boolean runs(@Nullable FollowPlan latest) {
        return latest != null && latest.isInForce() && services.view().get().isMine(FollowPlan.home(latest.standaloneServer()));
    }

    /** The links of this node; empty if it is not the runner. */
    public Collection<Link> links() {
        return links.values();
    }

    /** Whether the cluster has all slots of the upstream from their current owners. */
    public boolean isSettled() {
        return topology != null && links.values().stream().allMatch(Link::hasAllSlots);
    }

    /** A step that needs the keys to stay unchanged. */
    public interface LastStep<T> {
        T take(List<Link> ended) throws IOException;
    }

    /** Ends the links, and takes a step. If the plan is still in force after that, new links continue from their stored states. */
    public <T> T withoutLinks(LastStep<T> step) throws IOException {
        polling.lock();
        try {
            List<Link> ended = List.copyOf(links.values());
            keepOnly(Set.of());
            return step.take(ended);
        } finally {
            polling.unlock();
        }
    }

    /** Allows a new copy to each link that is held. Returns their number. */
    public int copyAgain() {
        int released = lostShards.release();
        for (Link link : links.values()) {
            released += link.copyAgain() ? 1 : 0;
        }
        return released;
    }

    /** Why this node has no links although it is the runner, or null. */
    public @Nullable String problem() {
        UpstreamTopology current = topology;
        String reason = current == null ? reasonToWait : current.problem();
        return reason == null ? failure : reason;
    }

    /** Why this runner does not keep up while its links have these states; null if it does. */
    public @Nullable String stall(List<LinkStatus> states) {
        return states.isEmpty() ? problem() : LinkStatus.stall(states);
    }

    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        thread.interrupt();
        NodeThreads.join(thread);
        closeTopology();
        links.values().forEach(Link::leave);
    }
}
