package io.granary.node.features.following.feature;

import io.granary.gossip.NodeView;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.features.following.FollowCommands;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.link.DeferredReplies;
import io.granary.node.features.following.link.Json;
import io.granary.node.features.following.link.LeftOut;
import io.granary.node.features.following.link.Link;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.following.link.LinkStatus;
import io.granary.node.features.following.link.Runner;
import io.granary.node.features.following.pair.PairOfSites;
import io.granary.node.features.following.takeover.OldServers;
import io.granary.resp.Frame;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Errors;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What operators and tools ask the runner: the following commands. Another node asks the runner, and passes on its answer.
 *
 * <pre>
 * CLUSTER FOLLOW STATUS [HERE]                    a JSON document; with HERE only of this node
 * CLUSTER FOLLOW REACHED link offset [HERE]       1 if the cluster has everything up to this offset of the upstream
 * CLUSTER FOLLOW COPYAGAIN [HERE]                 allows a new copy to the links that are held: their number
 * CLUSTER FOLLOW TAKEOVER [STOPPED] [HERE]        moves the writes of clients from the upstream to the cluster: a JSON document. STOPPED
 *                                                 says that no client writes to the upstream any more
 * CLUSTER FOLLOW CHECK host port [options]        what a take-over from this primary would find: a JSON document. The options are those
 *                                                 of START. Any node answers this itself
 * </pre>
 */
final class LinkReports {

    private static final String STOPPED = "STOPPED";
    private static final int REPLY_TIMEOUT_MS = 5000;
    private static final int TAKE_OVER_MS = 30_000;

    private final Runner runner;
    private final OldServers oldServers;
    private final PairOfSites pair;
    private final LinkServices services;
    private final DeferredReplies replies;

    LinkReports(Runner runner, OldServers oldServers, PairOfSites pair, LinkServices services) {
        this.oldServers = oldServers;
        this.pair = pair;
        replies = new DeferredReplies(services);
        this.runner = runner;
        this.services = services;
    }

    /** Runs {@code CLUSTER FOLLOW STATUS}, {@code REACHED}, {@code COPYAGAIN}, {@code CHECK} or {@code TAKEOVER}. */
    void run(NodeCall call) {
        int words = DeferredReplies.words(call);
        FollowPlan latest = services.following().plan();
        NodeView other = latest != null && (latest.isInForce() || latest.isOfPair())
                ? replies.otherRunner(call, latest.standaloneServer()) : null;
        if (call.is(2, "STATUS") && words == 3) {
            answer(call, other, List.of("STATUS"),
                    reply -> reply.bulk(status(latest).getBytes(StandardCharsets.US_ASCII)));
        } else if (call.is(2, "REACHED") && words == 5) {
            String name = call.request().toText(3);
            long offset = Arguments.integer(call.request(), 4);
            answer(call, other, List.of("REACHED", name, Long.toString(offset)),
                    reply -> reply.integer(reached(name, offset) ? 1 : 0));
        } else if (call.is(2, "COPYAGAIN") && words == 3) {
            answer(call, other, List.of("COPYAGAIN"), reply -> reply.integer(runner.copyAgain()));
        } else if (call.is(2, "TAKEOVER") && (words == 3 || (words == 4 && call.is(3, STOPPED)))) {
            if (other == null) {
                replies.defer(call, TAKE_OVER_MS, () -> Frame.Bulk.of(oldServers.takeOver(runner, words == 4)));
            } else {
                List<String> request = words == 4 ? List.of("TAKEOVER", STOPPED) : List.of("TAKEOVER");
                replies.defer(call, TAKE_OVER_MS, () -> replies.forward(other, TAKE_OVER_MS, request));
            }
        } else if (call.is(2, "CHECK")) {
            FollowPlan intended = FollowCommands.plan(call);
            replies.defer(call, TAKE_OVER_MS, () -> Frame.Bulk.of(oldServers.check(intended)));
        } else {
            throw Errors.SYNTAX;
        }
    }

    private boolean reached(String name, long offset) {
        return runner.isSettled() && runner.links().stream().anyMatch(link -> link.name().equals(name) && link.hasReached(offset));
    }

    private String status(@Nullable FollowPlan latest) {
        if (latest == null || latest.phase() == FollowPlan.Phase.STOPPED) {
            // stopping deletes no library, so the next follow of this source must not mistake them for those of the cluster
            String librariesFrom = latest == null || latest.isOfPair() || new LeftOut(latest.leaveOut()).hasFunctions() ? null
                    : latest.host() + ":" + latest.port();
            return new Json().put("phase", "none").put("librariesFrom", librariesFrom).toString();
        }
        List<LinkStatus> links = runner.links().stream().map(Link::status).toList();
        // the link with the least progress; without links, no node is connected to the upstream
        String phase = latest.hasEnded() ? "ended"
                : links.stream().map(LinkStatus::phase).min(Comparator.naturalOrder()).map(LinkStatus.Phase::text).orElse("stopped");
        NodeView myself = services.view().get().myself();
        return new Json()
                .putObject("pair", pair.json())
                .put("source", latest.host() + ":" + latest.port())
                .put("tls", latest.tls())
                .put("user", latest.username())
                .put("standaloneServer", latest.standaloneServer() + 1L)
                .put("phase", phase)
                .put("problem", runner.problem())
                .put("refusal", oldServers.undoProblem())
                .put("links", links.stream().map(link -> link.json(myself)).toList())
                .toString();
    }

    private void answer(NodeCall call, @Nullable NodeView runner, List<String> words, Consumer<ReplyWriter> own) {
        if (runner == null) {
            own.accept(call.reply());
        } else {
            replies.defer(call, REPLY_TIMEOUT_MS, () -> replies.forward(runner, REPLY_TIMEOUT_MS, words));
        }
    }
}
