package io.granary.node.replication.replicas;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeId;
import io.granary.node.client.ClientSession;
import io.granary.node.client.ReplyGate;
import io.granary.node.condition.NodeCondition;
import io.granary.node.config.Configuration;
import io.granary.node.config.OutputBufferLimits;
import io.granary.node.log.NodeLog;
import io.granary.node.replication.HistoryIds;
import io.granary.node.replication.LogReader;
import io.granary.node.replication.ReplicationLog;
import io.granary.node.snapshot.Snapshots;
import io.granary.node.spool.Spools;
import io.granary.node.system.Clock;
import io.granary.node.system.Timer;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.keyspace.Keyspace;
import io.netty.buffer.ByteBufAllocator;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** All replicas of this node: how they connect and disconnect, and what other parts of the node ask about them. */
public final class Replicas {

    private final ReplicationLog history;
    private final Spools spools;
    private final Clock clock;
    private final NodeLog log;
    private final Supplier<ByteBufAllocator> allocator;
    private final ReplicaSettings settings;
    private final ReplicaLinks links;
    private final StreamRequests requests;
    private final Acknowledgements acknowledgements;
    private final GoodReplicas good;
    private final WriteQuorumGate quorum;
    private final Backlog backlog;
    /** Null in a cluster, where the write quorum commits. */
    private final @Nullable LocalCommits localCommits;
    private final AwaitedReplica awaited;
    private final PartialSyncs partialSyncs;
    private final FullSyncs fullSyncs;
    private final SlowReplicas slow = new SlowReplicas();
    private final ReplicaUpkeep upkeep;
    private final SyncCounts counts = new SyncCounts();
    private final ReplicaLevels levels;
    private final ReplicaDatabases databases;
    private final NodeCondition condition;
    private final Supplier<@Nullable ClusterView> view;
    private volatile Runnable onSync = () -> { };
    private volatile Refused refused = Refused.NONE;
    private volatile boolean failingOver;

    /** Whose syncs this node refuses. Backups and servers outside of the cluster are no members. */
    public enum Refused { NONE, MEMBERS, ALL }

    /**
     * What {@code cluster-promise} needs.
     *
     * @param view the cluster; null outside of a cluster
     * @param gate holds back the replies to writes
     */
    public record Quorum(Supplier<@Nullable ClusterView> view, Supplier<ReplyGate> gate) {}

    public Replicas(
            ReplicationLog history, Snapshots snapshots, Spools spools, Keyspace keyspace, NodeCondition condition, HistoryIds ids,
            Clock clock, Timer timer, NodeLog log, Supplier<ByteBufAllocator> allocator, Configuration configuration, Quorum parts,
            BooleanSupplier syncsEachWrite) {
        this.history = history;
        this.spools = spools;
        this.condition = condition;
        this.clock = clock;
        this.log = log;
        this.allocator = allocator;
        view = parts.view();
        settings = new ReplicaSettings(configuration, keyspace::usedMemory);
        links = new ReplicaLinks(clock);
        levels = new ReplicaLevels(links, history.features(), keyspace, log);
        databases = new ReplicaDatabases(links, history.databases(), keyspace, log);
        requests = new StreamRequests(history, this::wake);
        acknowledgements = new Acknowledgements(links::replicas, history::offset, requests, this::wake, clock);
        good = new GoodReplicas(links::replicas, settings, condition, clock);
        quorum = new WriteQuorumGate(
                parts.view(), links::replicas, requests, new AckBatcher(requests, this::sendRound, this::wake, clock, timer),
                history, condition, parts.gate(), good, clock, log, configuration);
        localCommits = configuration.flag("cluster-enabled").value() ? null : new LocalCommits(
                history, links, new CommitNotices(history, requests, clock), parts.gate(), syncsEachWrite, configuration);
        backlog = new Backlog(history, links, settings, keyspace, condition, ids, clock, log);
        awaited = new AwaitedReplica(history, backlog, settings, clock);
        partialSyncs = new PartialSyncs(history, log);
        fullSyncs = new FullSyncs(this, snapshots, ids::randomName);
        WriteThrottle throttle = new WriteThrottle(history, settings, condition, counts, clock, timer);
        spools.onCrowded(throttle::spoolGrew);
        upkeep = new ReplicaUpkeep(links, settings, requests, fullSyncs, slow, counts, backlog, good,
                throttle, condition.budget(), clock, log);
        history.onMore(this::streamed);
        snapshots.onEnd(fullSyncs::look);
        keyspace.onFlush(database -> {
            if (database == Keyspace.ALL) {
                fullSyncs.flushed();
            }
        });
    }

    ReplicationLog history() {
        return history;
    }

    public Spools spools() {
        return spools;
    }

    ReplicaSettings settings() {
        return settings;
    }

    Backlog backlog() {
        return backlog;
    }

    long committedOffsetInSnapshot() {
        return localCommits == null ? history.committedOffset() : localCommits.offsetInSnapshot();
    }

    NodeLog log() {
        return log;
    }

    ByteBufAllocator allocator() {
        return allocator.get();
    }

    long nanos() {
        return clock.nanos();
    }

    // ---- state ----

    /** The connected replicas, in the order in which they have connected. Continuous backups are not among them. */
    public List<ReplicaLink> links() {
        return List.of(links.replicas());
    }

    public ReplicaFitness fitness(ReplicaLink link) {
        NodeId identity = link.identity();
        ClusterView cluster = view.get();
        return new ReplicaFitness(
                identity == null || cluster == null ? null : cluster.node(identity), link.maxMemory(), link.terms().diskStallMs(),
                link.terms().priority());
    }

    /** Why a replica should not replace this node, which has been waiting for its own disk for so long. */
    public ReplicaFitness.Objection objection(ReplicaLink link, long diskWaitMs) {
        return fitness(link).objection(settings.neededBytes(), diskWaitMs);
    }

    /** How many bytes may wait for a replica. */
    public OutputBufferLimits.Limit outputLimit() {
        return settings.output();
    }

    /** How many bytes may wait for a distant replica in a full sync; null if none is connected. */
    public OutputBufferLimits.@Nullable Limit distantLimit() {
        if (Arrays.stream(links.all()).noneMatch(link -> link.terms().distant())) {
            return null;
        }
        OutputBufferLimits.Limit limit = settings.output();
        long onDisk = settings.limitsOnlyMemory() && !spools.isRefused() ? settings.fullSyncDiskBytesMax() : 0;
        return new OutputBufferLimits.Limit(limit.hard() + onDisk, limit.soft() + onDisk, limit.softSeconds());
    }

    /** The offsets that the replicas have acknowledged. */
    public Acknowledgements acknowledgements() {
        return acknowledgements;
    }

    /** The part that makes replies wait until enough replicas have the write. */
    public WriteQuorumGate quorum() {
        return quorum;
    }

    /** The part that keeps the log for a replica that has not connected yet. */
    public AwaitedReplica awaited() {
        return awaited;
    }

    /** The offset at which the log ends. */
    public long offset() {
        return history.offset();
    }

    /** The number of replicas in sync. It is counted only if {@link #goodMatters}. */
    public int good() {
        return good.count();
    }

    /** Whether writes require a number of replicas in sync: {@code min-replicas-to-write}. */
    public boolean goodMatters() {
        return good.matter();
    }

    ReplicaLevels levels() {
        return levels;
    }

    /** How many databases of the cluster the replicas have. */
    ReplicaDatabases databases() {
        return databases;
    }

    /** Statistics about syncs. */
    public SyncCounts counts() {
        return counts;
    }

    /** Logs which replicas do not have the whole log, because this node is shutting down. */
    public void logHowFar() {
        ReplicaLink[] all = links.replicas();
        int even = 0;
        for (ReplicaLink link : all) {
            if (acknowledgements.isEven(link)) {
                even++;
            } else {
                log.notice("Lagging replica " + link.address() + ":" + link.port() + " reported offset "
                        + (history.offset() - link.ackedOffset()) + " behind master, lag=" + link.lagSeconds() + ", state="
                        + link.phase().text() + ".");
            }
        }
        if (all.length > 0) {
            log.notice(even + " of " + all.length + " replicas are in sync when shutting down.");
        }
    }

    // ---- connecting and disconnecting ----

    /**
     * Makes a client a replica. The replica continues from its offset if the log still has it. Otherwise it waits for a full sync.
     */
    void synchronize(ClientSession session, ReplicaCapabilities terms, String historyId, long next) {
        ReplicaLink link = new ReplicaLink(this, session, terms, false);
        // first, so that no command that the replica does not know can follow its position in the log
        add(link);
        LogReader place = partialSyncs.place(link, historyId, next);
        if (place == null) {
            if (!historyId.startsWith("?")) {
                counts.partialRefused();
            }
            fullSync(link);
            return;
        }
        counts.partialBegun();
        awaited.arrived(next - 1);
        syncBegins();
        link.goOn(place, history.ids().id());
        if (localCommits != null) {
            localCommits.resumes(terms);
        }
    }

    /** Makes a client that has sent SYNC a replica that waits for a full sync. */
    void synchronize(ClientSession session, ReplicaCapabilities terms) {
        ReplicaLink link = new ReplicaLink(this, session, terms, true);
        add(link);
        fullSync(link);
    }

    private void fullSync(ReplicaLink link) {
        counts.fullBegun(link.terms());
        fullSyncs.add(link);
    }

    private void add(ReplicaLink link) {
        links.add(link);
        levels.recount();
        databases.recount();
        link.attach();
        closeEarlierLinks(link);
        if (isOfEndedPair(link.terms())) {
            // the pair has ended since the link was admitted
            link.close();
        }
    }

    /**
     * A node has one link to its primary, so its earlier links are dead. They may still look open, for example after a loss of power. The
     * write quorum would then wait for their acknowledgements until {@code repl-timeout}.
     */
    private void closeEarlierLinks(ReplicaLink link) {
        Arrays.stream(links.all()).takeWhile(each -> each != link).filter(link::isOfSameNode).forEach(earlier -> {
            log.notice("Disconnecting the earlier connection of replica " + earlier.name() + ": it has connected again");
            earlier.close();
        });
    }

    /** How long a replica that was too slow must wait for its next full sync. */
    long waitNanos(ReplicaLink link) {
        return slow.waitNanos(link.name(), clock.nanos());
    }

    /** The replicas that copy all data again and again because they are too slow, with the bytes that waited for each of them. */
    public Map<String, Long> tooSlow() {
        return slow.waitingBytes(settings.output());
    }

    /** A failover is about to promote this node, and the other nodes of its shard will follow it. */
    public void expectAfterPromotion() {
        good.expect(true);
    }

    /** This node has become a primary or a replica. */
    public void roleChanged() {
        if (condition.replica()) {
            good.expect(false);
        }
        quorum.update();
    }

    /** A replica has become online, or is no longer online. */
    void changed() {
        good.recount();
        quorum.changed();
    }

    /** The connection of a replica is closed. */
    void left(ReplicaLink link) {
        links.remove(link);
        levels.recount();
        databases.recount();
        log.notice("Connection with replica " + link.name() + " lost.");
        fullSyncs.left();
        changed();
    }

    /** Disconnects all replicas, so that they ask for a sync again. Any thread may call this. */
    public void disconnectAll(String reason) {
        ReplicaLink[] all = links.all();
        if (all.length > 0) {
            log.notice("Disconnecting all replicas: " + reason);
            for (ReplicaLink link : all) {
                link.close();
            }
        }
    }

    /** Disconnects the links of a standby. The result tells whether their event loops have done so. Any thread may call this. */
    public BooleanSupplier disconnectDistant() {
        List<ReplicaLink> distant = Arrays.stream(links.all()).filter(link -> link.terms().distant()).toList();
        for (ReplicaLink link : distant) {
            log.notice("Disconnecting replica " + link.name() + ": the pair has ended");
            link.close();
        }
        return () -> Arrays.stream(links.all()).noneMatch(distant::contains);
    }

    boolean isOfEndedPair(ReplicaCapabilities terms) {
        return terms.distant() && !condition.paired();
    }

    /** Sets whose syncs are refused, because other nodes may have more data than this one. */
    public void refuseSyncs(Refused whose) {
        if (whose == Refused.NONE && refused != Refused.NONE) {
            quorum.restartTimeout();
        }
        refused = whose;
    }

    boolean refuses(ReplicaCapabilities terms) {
        Refused whose = refused;
        return whose == Refused.ALL || whose == Refused.MEMBERS && terms.identity() != null;
    }

    /** Called ten times a second, or once in an idle node, always on the same event loop. */
    public void tick() {
        for (ReplicaLink link : links.replicas()) {
            link.account().exempt(!fitness(link).maySlowWriters());
        }
        upkeep.tick();
        awaited.tick(condition.budget());
        if (localCommits != null) {
            localCommits.tick();
        }
        quorum.update();
    }

    /** Whether {@link #tick} must not be late, because a replica or a client waits. On the same event loop. */
    public boolean isUrgent() {
        return upkeep.isUrgent() || quorum.isStuck();
    }

    /**
     * A client has appended an entry. If replies wait for the replicas, the entry is sent after all clients of the event loop had
     * their turn.
     */
    private void streamed() {
        if (!quorum.delaysReplies()) {
            upkeep.wake(true);
        }
    }

    /** The caller holds no lock. */
    private void sendRound() {
        for (ReplicaLink link : links.replicas()) {
            link.sendIfOnLoop();
        }
        wake();
    }

    private void wake() {
        upkeep.wake(false);
    }

    // ---- messages in the stream ----

    /** Whether CLUSTER SETSLOT belongs into the stream: all replicas understand it, or one that may count for the write quorum. */
    public boolean understandSlots() {
        return allUnderstand(ReplicaCapabilities::movesSlots)
                || condition.linearizable() && Arrays.stream(links.replicas()).anyMatch(link -> link.identity() != null);
    }

    /** Sets the listener that may {@link #tell} what a replica must know after its sync. The locks of all slots may be held. */
    public void onSync(Runnable told) {
        onSync = told;
    }

    /** A replica has got its position in the log. */
    void syncBegins() {
        onSync.run();
    }

    /** As {@link #tell}, for a primary. Replies about the slot then wait for the request as for a write. */
    public boolean tellAbout(int slot, byte[] request) {
        boolean told = !condition.replica() && tell(request);
        if (told) {
            history.touch(slot);
        }
        return told;
    }

    /** Whether no replica reads the stream at this moment. */
    public boolean areAbsent() {
        return Arrays.stream(links.all()).allMatch(link -> link.terms().snapshotOnly());
    }

    /**
     * Whether there are replicas or an append-only file, and all replicas understand messages in the stream about slots that are
     * being imported.
     */
    public boolean hideImports() {
        return links.isEmpty() ? history.recorded() : allUnderstand(ReplicaCapabilities::hidesImports);
    }

    /** The lowest feature level of all replicas; the level of this version if there are none. */
    public FeatureLevel level() {
        return history.features().lowest().level();
    }

    private boolean allUnderstand(Predicate<ReplicaCapabilities> what) {
        List<ReplicaCapabilities> streamed = Arrays.stream(links.all()).map(ReplicaLink::terms)
                .filter(terms -> !terms.snapshotOnly()).toList();
        return !streamed.isEmpty() && streamed.stream().allMatch(what);
    }

    /** Appends a request to the log that changes no data. Returns false while the log must not grow because of a failover. */
    public boolean tell(byte[] request) {
        return requests.tell(request);
    }

    /**
     * Sets whether only changes of data are appended to the log. Then the offset does not change while clients are paused for a
     * failover.
     */
    public void holdPings(boolean on) {
        requests.hold(on);
    }

    /**
     * Sets whether a replica is taking over because of the command FAILOVER. No other replica may connect meanwhile. In a cluster
     * this does not apply: if the connection of the successor breaks at that moment, it must be able to connect again.
     */
    void failingOver(boolean on) {
        failingOver = on;
        holdPings(on);
    }

    boolean isFailingOver() {
        return failingOver;
    }
}
