package io.granary.node.features.following.link;

import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.Site;
import io.granary.node.features.following.link.StoredLink.State;
import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.node.features.following.link.UpstreamTopology.Members;
import io.granary.persistence.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lets this node follow an upstream as long as the plan is in force and this node owns the home slot of the link. Any other owner of this
 * slot continues where this node has stopped. There is no thread unless the cluster has followed a server since the start of this node.
 */
public final class Runner implements AutoCloseable {

    /** The name beside the stored links of what the runner knows about the whole upstream. */
    static final String UPSTREAM = "-servers";

    private static final long PERIOD_MS = 200;
    private static final long TICK_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long UNWANTED_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final LinkServices services;
    private final Folder folder;
    private final Completeness completeness;
    private final TakeOver takeOver;
    private final TakeOverRecovery recovery;
    private final UndoCheck undoCheck;
    private final Signal news = new Signal();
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
    private ShardLinks shardLinks = new ShardLinks(Map.of());
    private volatile LostShards lostShards = new LostShards(List.of(), "");
    private final Departures departures = new Departures();
    private @Nullable CopyNumbers copyNumbers;
    /** What this runner has stored about the whole upstream: its servers, its shards in place of the slots, and the emptied ones in place of the last steps. */
    private @Nullable State upstreamStored;
    private final Map<String, Link> links = new ConcurrentSkipListMap<>();
    private volatile boolean closed;
    private long tickedNanos;
    /** When this node was the runner last. */
    private long wantedNanos;
    /** Whether there may be files of links. */
    private boolean filesLeft = true;

    /**
     * @param folder for files that this node can lose
     * @param inForce the plan that this node follows now, or null; {@link #planned} tells it a moment later
     * @param end ends the plan at all nodes; false if this has to be repeated. Throws a CommandException if the plan was stopped
     */
    public Runner(LinkServices services, Disk disk, Path folder, Supplier<@Nullable FollowPlan> inForce, Predicate<FollowPlan> end) {
        this.services = services;
        thread = services.threads().unstarted("follow", this::run);
        this.folder = new Folder(disk, folder);
        completeness = new Completeness(services);
        Decision decision = new Decision(services, inForce, end, () -> closed);
        undoCheck = new UndoCheck(services);
        recovery = new TakeOverRecovery(services, decision, undoCheck, () -> closed);
        takeOver = new TakeOver(services, decision, recovery, undoCheck, () -> closed);
        wantedNanos = services.clock().nanos();
    }

    /** The cluster has another plan now. From any thread. */
    public synchronized void planned(FollowPlan latest) {
        plan = latest;
        if (thread.getState() == Thread.State.NEW && (latest.isInForce() || folder.exists()) && !closed) {
            thread.start();
        }
        news.raise();
    }

    private void run() {
        while (!closed) {
            try {
                news.await(PERIOD_MS);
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
            closeTopology();
            completeness.forget();
            reasonToWait = null;
            keepOnly(Set.of());
            if (latest != null) {
                deleteFiles(latest);
            }
            return;
        }
        wantedNanos = services.clock().nanos();
        filesLeft = true;
        if (latest.isOfPair()) {
            completeness.advance(latest, links.values());
        }
        UpstreamTopology present = topology;
        if (present == null || !latest.equals(followed)) {
            closeTopology();
            keepOnly(Set.of());
            reasonToWait = latest.isOfPair() ? null : recovery.reasonToWait(latest);
            if (reasonToWait != null) {
                return;
            }
            State earlier = storedUpstream(latest);
            present = new UpstreamTopology(latest, services, storedServers(latest, earlier));
            Site site = services.following().site();
            present.learn(Server.parse(site == null ? "" : String.join(" ", site.servers())));
            lostShards = earlier == null ? new LostShards(List.of(), "") : new LostShards(UpstreamShard.parse(earlier.slots()), earlier.last());
            upstreamStored = earlier;
            shardLinks = new ShardLinks(storedShards(latest));
            topology = present;
            followed = latest;
        }
        Members members = present.members();
        // a new runner begins with the links of the earlier one
        boolean waits = links.isEmpty() ? !members.shards().isEmpty() && !lostShards.followed().isEmpty()
                : !departures.allow(members, services.clock().nanos(), links.values(), lostShards);
        Map<String, UpstreamShard> shards = shardLinks.assign(waits ? lostShards.followed() : lostShards.next(members));
        keepOnly(shards.keySet());
        for (Map.Entry<String, UpstreamShard> each : shards.entrySet()) {
            Link known = links.get(each.getKey());
            if (known == null) {
                Link begun = new Link(latest, each.getKey(), shardLinks.isNew(each.getKey()), each.getValue(), copyNumbers(), services,
                        folder);
                links.put(each.getKey(), begun);
                begun.start();
            } else {
                known.told(each.getValue());
            }
        }
        boolean ticks = services.clock().nanos() - tickedNanos >= TICK_NANOS;
        tickedNanos = ticks ? services.clock().nanos() : tickedNanos;
        for (Link link : links.values()) {
            link.compare(lostShards);
            link.measureLag();
            if (ticks) {
                link.tick();
                if (link.shard().isPart()) {
                    present.learn(link.servers());
                } else {
                    present.only(link.servers());
                }
            }
        }
        // a next runner must know each shard whose keys the cluster has
        if (ticks || upstreamStored == null || !upstreamStored.slots().equals(UpstreamShard.text(lostShards.followed()))) {
            storeUpstream(latest, present.known());
        }
        if (ticks && !latest.isOfPair()) {
            recovery.poll(latest, links.values().stream().map(Link::servers).toList());
        }
    }

    private void closeTopology() {
        UpstreamTopology former = topology;
        topology = null;
        if (former != null) {
            former.close();
        }
    }

    /** Deletes what an earlier run of this node has received, when another node has surely taken its place. */
    private void deleteFiles(FollowPlan latest) throws IOException {
        if (filesLeft && (!latest.isInForce() || services.clock().nanos() - wantedNanos > UNWANTED_NANOS)) {
            folder.delete();
            filesLeft = false;
        }
    }

    /** What an earlier runner of this plan has stored about the whole upstream, or null. */
    private @Nullable State storedUpstream(FollowPlan latest) throws IOException {
        try (StoredLink stored = storedServers(latest.standaloneServer())) {
            State found = stored.read();
            return found == null || found.copyNumber() != latest.firstCopyNumber() ? null : found;
        }
    }

    /** The servers that an earlier runner knew. The one that the plan names may have failed. */
    private List<Server> storedServers(FollowPlan latest, @Nullable State upstream) throws IOException {
        try (StoredLink only = new StoredLink(services.commands().get(), FollowPlan.home(latest.standaloneServer()), "")) {
            return Stream.of(upstream, only.read()).filter(state -> state != null && state.copyNumber() >= latest.firstCopyNumber())
                    .flatMap(state -> state.servers().stream()).toList();
        }
    }

    /** The servers of each shard that an earlier runner followed. */
    private Map<String, List<Server>> storedShards(FollowPlan latest) throws IOException {
        Map<String, List<Server>> shards = new HashMap<>();
        int home = FollowPlan.home(latest.standaloneServer());
        try (StoredLink all = storedServers(latest.standaloneServer())) {
            for (String name : all.shards()) {
                try (StoredLink stored = new StoredLink(services.commands().get(), home, name)) {
                    State found = stored.read();
                    shards.put(name, found == null ? List.of() : found.servers());
                }
            }
        }
        return shards;
    }

    private CopyNumbers copyNumbers() {
        CopyNumbers present = copyNumbers;
        if (present == null) {
            present = new CopyNumbers(services.clock(), services.view().get().myself().id().hashCode());
            copyNumbers = present;
        }
        return present;
    }

    private void storeUpstream(FollowPlan latest, List<Server> servers) throws IOException {
        State state = new State(latest.firstCopyNumber(), "", 0, 0, servers, UpstreamShard.text(lostShards.followed()), lostShards.emptied(), "");
        if (!state.equals(upstreamStored)) {
            try (StoredLink stored = storedServers(latest.standaloneServer())) {
                stored.write(state);
                upstreamStored = state;
            }
        }
    }

    private StoredLink storedServers(int standaloneServer) {
        return new StoredLink(services.commands().get(), FollowPlan.home(standaloneServer), UPSTREAM);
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
    boolean runs(@Nullable FollowPlan latest) {
        return latest != null && latest.isInForce() && services.view().get().isMine(FollowPlan.home(latest.standaloneServer()));
    }

    Completeness completeness() {
        return completeness;
    }

    /** The links of this node; empty if it is not the runner. */
    Collection<Link> links() {
        return links.values();
    }

    /** Whether the cluster has all slots of the upstream from their present owners. */
    boolean isSettled() {
        return topology != null && links.values().stream().allMatch(Link::hasAllSlots);
    }

    /** Lets the cluster take over from the upstream. Returns a JSON document. Waits for some seconds at most. */
    String takeOver(boolean writersStopped) throws IOException {
        FollowPlan latest = plan;
        List<Link> all = List.copyOf(links.values());
        if (latest == null || !latest.isInForce() || all.isEmpty() || !isSettled()) {
            throw new IOException("this node does not follow all primaries of the source at this moment");
        }
        return takeOver.run(latest, all, writersStopped);
    }

    /** What needs the keys to stay as they are. */
    interface LastStep<T> {
        T take(List<Link> ended) throws IOException;
    }

    /** Ends the links, and takes a step. If the plan is still in force after that, new links continue from their stored states. */
    <T> T withoutLinks(LastStep<T> step) throws IOException {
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
    int copyAgain() {
        int released = lostShards.release();
        for (Link link : links.values()) {
            released += link.copyAgain() ? 1 : 0;
        }
        return released;
    }

    /** Why this node has no links although it is the runner, or null. */
    @Nullable String problem() {
        UpstreamTopology present = topology;
        String reason = present == null ? reasonToWait : present.problem();
        return reason == null ? failure : reason;
    }

    /** Why the upstream still refuses writes after a take-over that has failed, or null. */
    @Nullable String doubt() {
        return undoCheck.doubt(plan);
    }

    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        thread.interrupt();
        try {
            thread.join();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        closeTopology();
        links.values().forEach(Link::leave);
    }
}
