package io.granary.node.features.following.pair;

import io.granary.node.dispatch.NodeCall;
import io.granary.node.features.following.FollowCommands;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.Following;
import io.granary.node.features.following.Loss;
import io.granary.node.features.following.Pair;
import io.granary.node.features.following.PlanChanges;
import io.granary.node.features.following.Site;
import io.granary.node.features.following.link.DeferredReplies;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.system.Deadline;
import io.granary.resp.Frame;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Body;
import io.granary.slots.command.Errors;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The subcommands of CLUSTER FOLLOW for a pair.
 *
 * <pre>
 * PAIR host port [options] STANDBY host port [options]    makes this cluster the standby of the first address. The second address is how
 *                                                         that site reaches this one. The options are TLS and AUTH username password
 * ACCEPT NEW|RENEW words                                  the same at the other site, with the words of its {@link Pair}
 * SITE                                                    a {@link SiteReport} of this node
 * SITE id                                                 the same, as soon as this node knows the pair
 * SITE id epoch                                           the same, and confirms that the other site has no later epoch
 * PROBE                                                   the runner asks the other site now: the number of nodes that answer
 * EPOCH id epoch [loss]                                   this node begins an epoch
 * REJOIN epoch                                            a closed site follows, with a new copy
 * OPEN                                                    confirms the epoch of an active site without the other one
 * </pre>
 */
final class PairCommands {

    private static final int REPLY_TIMEOUT_MS = 5000;
    private static final int PAIR_MS = 30_000;
    private static final int POLL_MS = 20;

    private final LinkServices services;
    private final Following following;
    private final PlanChanges plans;
    private final Pairing pairing;
    private final SiteWatch watch;
    private final DeferredReplies replies;
    private final Supplier<String> linesOfRunner;

    PairCommands(LinkServices services, PlanChanges plans, SiteWatch watch, Supplier<String> linesOfRunner) {
        this.linesOfRunner = linesOfRunner;
        this.services = services;
        this.plans = plans;
        this.watch = watch;
        following = services.following();
        pairing = new Pairing(services, plans, watch);
        replies = new DeferredReplies(services);
    }

    Map<String, Body<NodeCall>> subcommands() {
        return Map.of("PAIR", this::pair, "ACCEPT", this::accept, "SITE", this::site, "EPOCH", this::epoch, "REJOIN", this::rejoin,
                "PROBE", this::probe, "OPEN", this::open);
    }

    private void pair(NodeCall call) {
        int standby = 5;
        while (standby < call.argc() && !call.is(standby, "STANDBY")) {
            standby += call.is(standby, "AUTH") ? 3 : 1;
        }
        FollowPlan here = FollowCommands.plan(call, standby + 1, call.argc());
        FollowPlan there = FollowCommands.plan(call, 3, standby);
        require(here.standaloneServer() < 0 && here.leaveOut().isEmpty() && there.standaloneServer() < 0 && there.leaveOut().isEmpty());
        replies.defer(call, PAIR_MS, () -> {
            pairing.begin(there, here);
            return DeferredReplies.OK;
        });
    }

    private void accept(NodeCall call) {
        Pair pair = Pair.of(DeferredReplies.texts(call, 4));
        if (pair == null || (!call.is(3, "NEW") && !call.is(3, "RENEW"))) {
            throw Errors.SYNTAX;
        }
        boolean isNew = call.is(3, "NEW");
        replies.atRunner(call, PAIR_MS, () -> {
            pairing.accept(pair, isNew);
            return DeferredReplies.OK;
        });
    }

    private void site(NodeCall call) {
        require(call.argc() <= 5);
        String id = call.argc() > 3 ? call.request().toText(3) : "";
        long epoch = call.argc() == 5 ? epoch(call, 4) : -1;
        boolean tls = call.session().profile().secured();
        replies.defer(call, REPLY_TIMEOUT_MS, () -> {
            if (epoch >= 0) {
                following.confirm(id, epoch);
            } else if (!id.isEmpty()) {
                awaitPair(id);
            }
            return Frame.Bulk.of(SiteReport.text(services, services.awaitLease(), tls) + linesOfRunner.get());
        });
    }

    private void awaitPair(String id) throws IOException {
        boolean known = Deadline.inMs(services.clock(), REPLY_TIMEOUT_MS).await(TimeUnit.MILLISECONDS.toNanos(POLL_MS), () -> {
            Site site = following.site();
            return site != null && site.pair().id().equals(id);
        });
        if (!known) {
            throw new IOException("Node " + services.view().get().myself().address() + " does not know the pair");
        }
    }

    private void probe(NodeCall call) {
        require(DeferredReplies.words(call) == 3);
        replies.atRunner(call, REPLY_TIMEOUT_MS, () -> new Frame.IntegerFrame(watch.pollNow(following.requireSite()).reports().size()));
    }

    private void epoch(NodeCall call) {
        require(call.argc() == 5 || call.argc() == 6);
        String id = call.request().toText(3);
        long epoch = epoch(call, 4);
        Loss loss = call.argc() == 6 ? Loss.parse(call.request().toText(5)) : null;
        require(call.argc() == 5 || loss != null);
        replies.defer(call, REPLY_TIMEOUT_MS, () -> {
            following.enter(id, epoch, loss);
            return DeferredReplies.OK;
        });
    }

    private void rejoin(NodeCall call) {
        require(DeferredReplies.words(call) == 4);
        long epoch = epoch(call, 3);
        replies.atRunner(call, REPLY_TIMEOUT_MS, () -> {
            Site site = following.requireSite();
            if (site.epoch() != epoch) {
                throw Errors.err("This site is in epoch " + site.epoch());
            }
            following.follow(site.pair().id(), epoch, FollowPlan.copyNumberAt(services.clock().unixMs()));
            return DeferredReplies.OK;
        });
    }

    private void open(NodeCall call) {
        require(call.argc() == 3);
        replies.defer(call, REPLY_TIMEOUT_MS, () -> {
            Site site = following.requireSite();
            if (!site.isActive()) {
                throw Errors.err("This site cannot be opened, because " + site.pair().other() + " is the active one");
            }
            if (!plans.enter(site.pair().id(), site.epoch(), site.loss())) {
                throw new IOException("No other primary of this site has agreed");
            }
            return DeferredReplies.OK;
        });
    }

    private static long epoch(NodeCall call, int argument) {
        long epoch = Arguments.integer(call.request(), argument);
        require(epoch >= 0 && epoch < Integer.MAX_VALUE);
        return epoch;
    }

    private static void require(boolean valid) {
        if (!valid) {
            throw Errors.SYNTAX;
        }
    }
}
