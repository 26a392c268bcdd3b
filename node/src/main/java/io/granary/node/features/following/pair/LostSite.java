package io.granary.node.features.following.pair;

import io.granary.gossip.ClusterView;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.Following;
import io.granary.node.features.following.Loss;
import io.granary.node.features.following.PlanChanges;
import io.granary.node.features.following.Site;
import io.granary.node.features.following.link.Applied;
import io.granary.node.features.following.link.DeferredReplies;
import io.granary.node.features.following.link.Json;
import io.granary.node.features.following.link.Link;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.following.link.LinkState;
import io.granary.node.features.following.link.OwnerMarkers;
import io.granary.node.features.following.link.Runner;
import io.granary.node.features.following.link.RunnerStore;
import io.granary.node.features.following.link.RunnerStore.CompleteCopy;
import io.granary.resp.Frame;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Errors;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Disaster recovery: this site takes over without the cooperation of the other one.
 *
 * <pre>
 * 1. the other site does not work
 * 2. the links apply what has arrived
 * 3. all slots are complete ({@link StandbyCoverage})
 * 4. the links end, and the owners take no further steps. All slots are still complete
 * 5. all nodes begin the next epoch of this site, with the {@link Loss}
 * </pre>
 *
 * Step 3 comes before 4, because a link that ends deletes what it has received. If the runner fails before step 5, the site stays a
 * standby.
 *
 * <pre>
 * CLUSTER FOLLOW LOST CHECK                   steps 1 to 3, without a refusal: a JSON document
 * CLUSTER FOLLOW LOST COMPLETE|INCOMPLETE     all steps: the same document. INCOMPLETE allows slots that are not complete
 * </pre>
 */
final class LostSite {

    private static final int REPLY_TIMEOUT_MS = 40_000;
    private static final int APPLY_MS = 15_000;
    /** The log may end inside a unit, so that a link never reaches its end. */
    private static final int STILL_MS = 1500;
    private static final int FURTHER_ROUNDS = 2;
    private static final int FURTHER_ROUND_MS = 1000;
    private static final int POLL_MS = 20;

    private final LinkServices services;
    private final Following following;
    private final PlanChanges plans;
    private final Runner runner;
    private final SiteWatch watch;
    private final Completeness completeness;
    private final DeferredReplies replies;

    LostSite(LinkServices services, PlanChanges plans, Runner runner, SiteWatch watch, Completeness completeness) {
        this.services = services;
        this.plans = plans;
        this.runner = runner;
        this.watch = watch;
        this.completeness = completeness;
        following = services.following();
        replies = new DeferredReplies(services);
    }

    void lost(NodeCall call) {
        if (DeferredReplies.words(call) != 4) {
            throw Errors.SYNTAX;
        }
        boolean checks = call.is(3, "CHECK");
        boolean incomplete = call.is(3, "INCOMPLETE");
        if (!checks && !incomplete && !call.is(3, "COMPLETE")) {
            throw Errors.SYNTAX;
        }
        replies.atRunner(call, REPLY_TIMEOUT_MS, () -> Frame.Bulk.of(takeOver(checks, incomplete).toString()));
    }

    private Json takeOver(boolean onlyChecks, boolean mayBeIncomplete) throws IOException {
        Site site = following.requireSite();
        FollowPlan plan = following.inForce();
        if (site.isActive()) {
            throw Errors.err("This site is the active one already");
        }
        if (!services.view().get().isMine(FollowPlan.CLUSTER_HOME) || !services.awaitLease()) {
            throw new IOException("This node is not the owner of slot 0 with a valid lease");
        }
        Round round = watch.pollNow(site);
        long latest = round.reports().stream().mapToLong(SiteReport::epoch).reduce(site.epoch(), Math::max);
        long epoch = site.isActiveIn(latest) ? latest : latest + 1;
        // a site that has lost its data works for its clients, but this one may have the only copy
        SlotSet served = served(site, round);
        boolean works = served.equals(SlotSet.ALL) && runner.links().stream().noneMatch(link -> link.status().held());
        if (works && !onlyChecks) {
            throw Errors.err(site.pair().other() + " works, and accepts writes");
        }
        boolean applied = awaitApplied();
        if (!applied && !onlyChecks && !mayBeIncomplete) {
            throw new IOException("This site still applies what it has received");
        }
        StandbyCoverage coverage = coverage(plan, runner.links(), false);
        if (!onlyChecks) {
            requireComplete(coverage, mayBeIncomplete);
            coverage = runner.withoutLinks(ended -> enter(site, plan, epoch, ended, mayBeIncomplete));
        }
        return new Json().put("epoch", epoch).put("completeUpTo", coverage.loss().completeUpToMs())
                .put("incompleteSlots", coverage.incomplete().toString()).put("applying", !applied)
                .put("otherSiteWorks", works).put("otherSiteSlots", served.size());
    }

    /** The slots for which the other site accepts writes. A failover or a slot move there hides some of them for a moment. */
    private SlotSet served(Site site, Round first) throws IOException {
        SlotSet served = served(first);
        for (int i = 0; i < FURTHER_ROUNDS && !served.isEmpty() && !served.equals(SlotSet.ALL); i++) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(FURTHER_ROUND_MS));
            served = served.plus(served(watch.pollNow(site)));
        }
        return served;
    }

    private static SlotSet served(Round round) {
        return round.reports().stream().filter(SiteReport::isActive).map(SiteReport::slots).reduce(SlotSet.EMPTY, SlotSet::plus);
    }

    /** Steps 4 and 5. */
    private StandbyCoverage enter(Site site, @Nullable FollowPlan plan, long epoch, List<Link> ended,
            boolean mayBeIncomplete) throws IOException {
        if (plan != null) {
            completeness.advance(plan, ended);
        }
        StandbyCoverage coverage = coverage(plan, ended, true);
        requireComplete(coverage, mayBeIncomplete);
        if (!Objects.equals(plan, following.inForce()) || !following.requireSite().isIn(site.pair().id(), site.epoch())) {
            throw new IOException("The state of this site has changed meanwhile");
        }
        if (!plans.enter(site.pair().id(), epoch, coverage.loss())) {
            throw new IOException("No other primary of this site has answered. The take-over may still take place");
        }
        return coverage;
    }

    private static void requireComplete(StandbyCoverage coverage, boolean mayBeIncomplete) {
        if (!mayBeIncomplete && !coverage.incomplete().isEmpty()) {
            throw Errors.err("These slots may lack keys: " + coverage.incomplete());
        }
    }

    /** Step 2. Returns false if a link is still busy. */
    private boolean awaitApplied() {
        Map<Link, Long> ends = new HashMap<>();
        runner.links().forEach(link -> ends.put(link, link.arrived()));
        long sum = -1;
        int stillMs = 0;
        for (int waitedMs = 0; waitedMs < APPLY_MS; waitedMs += POLL_MS) {
            ends.entrySet().removeIf(link -> link.getKey().arrived() < 0 || offset(link.getKey()) >= link.getValue());
            long former = sum;
            sum = ends.keySet().stream().mapToLong(LostSite::offset).sum();
            stillMs = sum == former && ends.keySet().stream().allMatch(link -> offset(link) >= 0) ? stillMs + POLL_MS : 0;
            if (ends.isEmpty() || stillMs >= STILL_MS) {
                return true;
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MS));
        }
        return false;
    }

    private static long offset(Link link) {
        Applied applied = link.applied();
        return applied == null ? -1 : applied.checkpoint().point().offset();
    }

    /** @param plan null at a closed site, which has no markers that show whether it has lost keys since it was closed */
    private StandbyCoverage coverage(@Nullable FollowPlan plan, Collection<Link> links, boolean isFinal) throws IOException {
        if (plan == null) {
            return new StandbyCoverage(new Loss(0, List.of()), SlotSet.ALL);
        }
        // the checkpoints first: the markers can only be ahead of them
        CompleteCopy complete = completeness.stored(plan);
        List<Applied> applied = applied(plan, links);
        ClusterView view = services.view().get();
        return StandbyCoverage.of(complete, applied, new OwnerMarkers(services).read(view, isFinal), view);
    }

    /** The checkpoint of each link, or else what an earlier runner or an earlier copy has stored. */
    private List<Applied> applied(FollowPlan plan, Collection<Link> links) throws IOException {
        List<Applied> all = new ArrayList<>();
        try (RunnerStore store = services.siteStore()) {
            List<String> names = new ArrayList<>(store.shards());
            for (Link link : links) {
                Applied applied = link.applied();
                if (applied != null) {
                    all.add(applied);
                    names.remove(link.name());
                }
            }
            for (String name : names) {
                LinkState state = store.link(name);
                if (state != null && state.isContinuable() && state.copyNumber() >= plan.firstCopyNumber()) {
                    all.add(Applied.of(state));
                }
            }
        }
        return all;
    }
}
