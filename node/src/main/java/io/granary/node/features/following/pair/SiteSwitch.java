package io.granary.node.features.following.pair;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeView;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.Following;
import io.granary.node.features.following.PlanChanges;
import io.granary.node.features.following.Site;
import io.granary.node.features.following.SiteState;
import io.granary.node.features.following.SlotMarkers;
import io.granary.node.features.following.link.Applied;
import io.granary.node.features.following.link.Checkpoint;
import io.granary.node.features.following.link.DeferredReplies;
import io.granary.node.features.following.link.Json;
import io.granary.node.features.following.link.Link;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.following.link.LinkState;
import io.granary.node.features.following.link.OwnerMarkers;
import io.granary.node.features.following.link.Runner;
import io.granary.node.features.following.link.RunnerStore;
import io.granary.node.features.following.link.RunnerStore.SwitchRecord;
import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.node.features.following.link.UpstreamShard;
import io.granary.node.features.following.pair.SwitchPoint.Position;
import io.granary.node.system.Deadline;
import io.granary.resp.Frame;
import io.granary.slots.SlotSet;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The switchover, which swaps the roles of the two sites of a pair. The runner of the standby, the <i>new site</i>, leads:
 *
 * <pre>
 * 1. it checks that all nodes of the old site answer, that the links are close behind, and that its own site has all slots
 * 2. each node of the old site begins the next epoch, so it refuses writes. Each primary reports where its log ends
 * 3. the new site takes the shared state; the links reach these offsets, and end
 * 4. each owner of the new site reports where its log ends. The runner checks the markers, and stores this {@link SwitchPoint}
 * 5. the new site begins the epoch, and accepts writes
 * 6. the old site follows from the switch point on ({@link ReverseReplication})
 * </pre>
 *
 * <p>WHY THERE IS NO UNDO. A runner that opened the old site again would have to be sure that no other runner does step 5. So after step 2
 * all runners go forward, and cannot disagree. Each step may be repeated, also by two runners at once. A runner of the new site that finds
 * a node of the old site in the next epoch does steps 2 to 6. If it finds its own site active and the old one closed, it does step 6.
 *
 * <p>Writes pause from step 2 to step 5: for one and a half round trips between the sites, or longer if the links are behind.
 */
final class SiteSwitch {

    /** How long the links may take in step 1. Writes pause for about as long in step 3. */
    private static final long LAG_MS = 1500;
    /** After this time, step 3 asks for the offsets again. A primary of the old site may have failed. */
    private static final long LAST_CHANGES_MS = 3000;
    private static final int REPLY_TIMEOUT_MS = 30_000;
    private static final long LOCK_TIMEOUT_MS = 5000;
    private static final long WHOLE_ROUND_MS = 5000;
    private static final long ROUND_POLL_NANOS = 50_000_000;
    private static final long STORED_MS = 200;
    private static final long POLL_NANOS = 500_000;

    private final LinkServices services;
    private final Following following;
    private final Runner runner;
    private final SiteWatch watch;
    private final FollowedDocument document;
    private final PlanChanges plans;
    private final ReentrantLock lock = new ReentrantLock();
    /** Why {@link #resume} has failed last. Guarded by {@link #lock}. */
    private String logged = "";

    SiteSwitch(LinkServices services, Runner runner, SiteWatch watch, FollowedDocument document, PlanChanges plans) {
        this.services = services;
        this.runner = runner;
        this.watch = watch;
        this.document = document;
        this.plans = plans;
        following = services.following();
        watch.onRound(this::onRound);
    }

    /** CLUSTER FOLLOW TAKEOVER at a site of a pair. */
    void takeOver(NodeCall call) {
        if (DeferredReplies.words(call) != 3) {
            throw Errors.SYNTAX;
        }
        new DeferredReplies(services).atRunner(call, REPLY_TIMEOUT_MS, () -> Frame.Bulk.of(run()));
    }

    /**
     * Does all steps, and describes the result as JSON.
     *
     * @throws CommandException if nothing has changed
     * @throws IOException if the old site may be closed. If it is, the runners complete the switch
     */
    private String run() throws IOException {
        awaitWholeRound();
        acquireLock();
        try {
            Site site = following.requireSite();
            Round round = watch.latest();
            if (following.state() != SiteState.STANDBY) {
                throw Errors.err("This site is not the standby");
            }
            if (round == null) {
                throw Errors.err("This node has no reply from the other site yet");
            }
            return swap(site, round.of(site), hasBegun(site, round));
        } finally {
            lock.unlock();
        }
    }

    /** A node that has just returned is missing in the rounds for some seconds. A node that is down only delays the switch. */
    private void awaitWholeRound() {
        Deadline.inMs(services.clock(), WHOLE_ROUND_MS).await(ROUND_POLL_NANOS, () -> isWhole(watch.latest()));
    }

    private static boolean isWhole(@Nullable Round round) {
        return round != null && !round.reports().isEmpty()
                && round.reports().stream().allMatch(report -> report.nodes().size() <= round.reports().size());
    }

    private void acquireLock() throws IOException {
        try {
            if (!lock.tryLock(LOCK_TIMEOUT_MS, TimeUnit.MILLISECONDS)) {
                throw new IOException("another switch has begun");
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", interrupted);
        }
    }

    private static boolean hasBegun(Site site, Round round) {
        return round.of(site).reports().stream().anyMatch(report -> report.epoch() == site.epoch() + 1);
    }

    /** @param begun whether a node of the old site has done step 2 */
    private String swap(Site site, Round round, boolean begun) throws IOException {
        long epoch = site.epoch() + 1;
        try (OldSite old = new OldSite(site, epoch, services)) {
            List<SwitchReport> asked = begun ? old.query(round) : check(old, round);
            long closingNanos = services.clock().nanos();
            List<SwitchReport> closed = old.closeNodes(asked);
            old.fetchDocument(document, closed);
            awaitLinks(closed, LAST_CHANGES_MS);
            SwitchPoint point = runner.withoutLinks(links -> open(site, closed, links));
            long waitedMs = TimeUnit.NANOSECONDS.toMillis(services.clock().nanos() - closingNanos);
            try {
                old.follow(closed.getFirst().site().server(), point);
            } catch (IOException _) {
                // the next round repeats this step
            }
            return new Json().put("epoch", epoch).put("waitedMs", waitedMs).toString();
        }
    }

    /** Step 1. */
    private List<SwitchReport> check(OldSite old, Round round) {
        try {
            List<SwitchReport> reports = old.query(round);
            requireNothingToUndo(reports);
            ClusterView view = services.view().get();
            if (!view.ok() || view.nodes().stream().anyMatch(node -> !view.ownedBy(node).isEmpty() && !isReachable(node))) {
                throw new IOException("not each slot of this site has a primary that answers");
            }
            awaitLinks(reports, LAG_MS);
            SlotSet lost = lostSlots(reports, runner.links(), false);
            if (!lost.isEmpty()) {
                throw runner.withoutLinks(ended -> copyAgain(lost, ended));
            }
            return reports;
        } catch (IOException reason) {
            throw Errors.err("Nothing has changed: " + reason.getMessage());
        }
    }

    /** Only the old site keeps the keys of a flush, and a standby refuses UNDO. */
    private static void requireNothingToUndo(List<SwitchReport> reports) throws IOException {
        for (SwitchReport report : reports) {
            if (report.isOwner() && report.undoable()) {
                Server server = report.site().server();
                throw new IOException("FLUSHALL or FLUSHDB has deleted keys of " + server + " in the last minutes, and only that site can "
                        + "bring them back. 'granary undo " + server + "' does so, and 'granary call " + server
                        + " MEMORY PURGE' gives them up");
            }
        }
    }

    private static boolean isReachable(NodeView node) {
        return node.is(NodeFlag.MYSELF) || (node.linked() && !node.isUnreachable());
    }

    private void awaitLinks(List<SwitchReport> reports, long timeoutMs) throws IOException {
        Deadline deadline = Deadline.inMs(services.clock(), timeoutMs);
        for (SiteReport end : owners(reports)) {
            if (!deadline.await(POLL_NANOS, () -> runner.links().stream().anyMatch(link -> checkpoint(link, end) != null),
                    () -> !runner.runs(following.plan()))) {
                throw new IOException("the last changes of " + end.server() + " have not arrived in time");
            }
        }
    }

    private static List<SiteReport> owners(List<SwitchReport> reports) {
        return reports.stream().filter(SwitchReport::isOwner).map(SwitchReport::site).toList();
    }

    /** The checkpoint of a link for the slots of a primary; null unless it includes all that the primary had when it answered. */
    private static @Nullable Checkpoint checkpoint(Link link, SiteReport primary) {
        Applied applied = link.applied();
        return applied != null && primary.isIncludedIn(applied) ? applied.checkpoint().only(primary.slots()) : null;
    }

    /**
     * The slots that do not have what the links have confirmed, because their owner has lost data. A link only notices that in a slot with
     * changes.
     *
     * @param isFinal whether the links have ended
     */
    private SlotSet lostSlots(List<SwitchReport> reports, Collection<Link> links, boolean isFinal) throws IOException {
        List<Checkpoint> checkpoints = new ArrayList<>();
        for (SiteReport primary : owners(reports)) {
            checkpoints.add(links.stream().map(link -> checkpoint(link, primary)).filter(Objects::nonNull).findFirst()
                    .orElseThrow(() -> new IOException("the link to " + primary.server() + " has changed a moment ago")));
        }
        ClusterView view = services.view().get();
        SlotMarkers markers = new OwnerMarkers(services).read(view, isFinal);
        return checkpoints.stream().map(each -> StandbyCoverage.kept(each, markers, view)).reduce(SlotSet.ALL, SlotSet::minus);
    }

    /**
     * Takes slots out of the stored states of links that have ended, so that the next links copy them. Returns why the switch has to wait.
     */
    private IOException copyAgain(SlotSet lost, List<Link> ended) throws IOException {
        try (RunnerStore store = services.siteStore()) {
            for (Link link : ended) {
                LinkState state = store.link(link.name());
                if (state != null) {
                    store.write(link.name(), state.without(lost, services.view().get()));
                }
            }
        }
        return new IOException("this site has lost " + lost.size() + " slots, and copies them again");
    }

    /** Steps 4 and 5. The links have ended, so none of them empties a slot for a new copy any more. */
    private SwitchPoint open(Site site, List<SwitchReport> closed, List<Link> ended) throws IOException {
        List<Position> opened = positions(site, closed.getFirst().tls());
        // after the positions: an owner that loses data from now on also loses their history, so the old site keeps its keys
        SlotSet lost = lostSlots(closed, ended, true);
        if (!lost.isEmpty()) {
            throw copyAgain(lost, ended);
        }
        long epoch = site.epoch() + 1;
        // the markers that the old site still has come from its own clocks
        LongSummaryStatistics times = closed.stream().mapToLong(SwitchReport::unixMs).summaryStatistics();
        SwitchPoint point = new SwitchPoint(FollowPlan.copyNumberAt(times.getMax()), times.getMin(),
                closed.stream().filter(SwitchReport::isOwner).map(SwitchReport::position).toList(), opened);
        try (RunnerStore store = services.siteStore()) {
            store.write(new SwitchRecord(epoch, point.text()));
        }
        services.awaitStored(STORED_MS);
        // the next runner may be in the middle of a new copy
        if (!services.awaitLease() || !runner.runs(following.plan())) {
            throw new IOException("this node is not the owner of slot 0 with a valid lease");
        }
        if (!plans.enter(site.pair().id(), epoch, null)) {
            throw new IOException("no other primary of this site has answered");
        }
        return point;
    }

    /** @param tls whether the old site uses the ports for TLS */
    private List<Position> positions(Site site, boolean tls) throws IOException {
        ClusterView view = services.view().get();
        String[] request = SwitchCommand.request(site.pair().id(), site.epoch() + 1, "POSITION");
        List<Position> positions = new ArrayList<>();
        for (Map.Entry<NodeView, String> answer : SwitchCommand.sendToOwners(services, request).entrySet()) {
            NodeView owner = answer.getKey();
            Position end = Position.parse(answer.getValue());
            if (!end.shard().slots().equals(view.ownedBy(owner))) {
                throw new IOException("slots of " + owner.address() + " have moved a moment ago");
            }
            List<Server> servers = Stream.concat(Stream.of(owner), view.replicasOf(owner.id()).stream())
                    .map(node -> Server.of(node.toldIp(), Integer.toString(node.toldPort(tls)))).filter(Objects::nonNull).toList();
            positions.add(new Position(end.id(), end.offset(), new UpstreamShard(end.shard().id(), end.shard().slots(), servers)));
        }
        if (positions.stream().mapToInt(position -> position.shard().slots().size()).sum() != ClusterView.SLOTS) {
            throw new IOException("not each slot of this site has a primary");
        }
        positions.sort(Comparator.comparing(position -> position.shard().id()));
        return positions;
    }

    // ---- after a failure

    private void onRound(Round round) {
        Site site = following.site();
        if (site != null && !lock.isLocked() && (site.isActive() ? !awaitsPoint(site, round).isEmpty() : hasBegun(site, round))) {
            services.threads().startVirtual("follow-switch", () -> resume(round));
        }
    }

    /** The nodes of an old site that waits for step 6. After a loss, it waits for an operator instead. */
    private static List<SiteReport> awaitsPoint(Site site, Round round) {
        return round.of(site).owners().stream()
                .filter(report -> site.epoch() > 0 && site.loss() == null && report.epoch() == site.epoch()
                        && report.is(SiteState.CLOSED)).toList();
    }

    /** Resumes a switchover that this runner or an earlier one has started. */
    private void resume(Round round) {
        if (!lock.tryLock()) {
            return;
        }
        try {
            Site site = following.requireSite();
            if (site.isActive()) {
                sendPoint(site, awaitsPoint(site, round));
            } else if (following.state() == SiteState.STANDBY && hasBegun(site, round)) {
                swap(site, round.of(site), true);
            }
            logged = "";
        } catch (IOException reason) {
            log(String.valueOf(reason.getMessage()));
        } catch (CommandException refusal) {
            log(refusal.text());
        } catch (RuntimeException | Error fault) {
            services.faults().report("the switch of the sites", fault);
        } finally {
            lock.unlock();
        }
    }

    private void sendPoint(Site site, List<SiteReport> waiting) throws IOException {
        if (waiting.isEmpty()) {
            return;
        }
        try (RunnerStore store = services.siteStore(); OldSite old = new OldSite(site, site.epoch(), services)) {
            SwitchRecord found = store.switchTo(site.epoch());
            if (found == null) {
                throw new IOException("this site has lost its record of the switch, so " + site.pair().other() + " needs 'granary rejoin'");
            }
            old.follow(waiting.getFirst().server(), SwitchPoint.parse(found.point()));
        }
    }

    private void log(String reason) {
        if (!reason.equals(logged)) {
            logged = reason;
            services.log().notice("The switch of the sites waits: " + reason);
        }
    }
}
