package io.granary.node.features.following.link;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.client.BlockedClient;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.features.following.FollowCommands;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.node.network.NodeConnection;
import io.granary.resp.Frame;
import io.granary.resp.ReplyWriter;
import io.granary.resp.RequestEncoder;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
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
public final class LinkReports {

    private static final String HERE = "HERE";
    private static final String STOPPED = "STOPPED";
    private static final int ANSWER_MS = 5000;
    private static final int TAKE_OVER_MS = 30_000;

    private final Supplier<@Nullable FollowPlan> plan;
    private final Runner runner;
    private final LinkServices services;

    /** @param plan the latest plan, which may have ended */
    public LinkReports(Supplier<@Nullable FollowPlan> plan, Runner runner, LinkServices services) {
        this.plan = plan;
        this.runner = runner;
        this.services = services;
    }

    /** Runs {@code CLUSTER FOLLOW STATUS}, {@code REACHED}, {@code COPYAGAIN}, {@code CHECK} or {@code TAKEOVER}. */
    public void run(NodeCall call) {
        boolean here = call.is(call.argc() - 1, HERE);
        int words = here ? call.argc() - 1 : call.argc();
        FollowPlan latest = plan.get();
        NodeView other = latest == null || !latest.isInForce() ? null : runner(latest);
        if (call.is(2, "STATUS") && words == 3) {
            answer(call, here ? null : other, List.of("STATUS"),
                    reply -> reply.bulk(status(latest).getBytes(StandardCharsets.US_ASCII)));
        } else if (call.is(2, "REACHED") && words == 5) {
            String name = call.request().toText(3);
            long offset = Arguments.integer(call.request(), 4);
            answer(call, here ? null : other, List.of("REACHED", name, Long.toString(offset)),
                    reply -> reply.integer(reached(name, offset) ? 1 : 0));
        } else if (call.is(2, "COPYAGAIN") && words == 3) {
            answer(call, here ? null : other, List.of("COPYAGAIN"), reply -> reply.integer(runner.copyAgain()));
        } else if (call.is(2, "TAKEOVER") && (words == 3 || words == 4 && call.is(3, STOPPED))) {
            if (here || other == null) {
                defer(call, TAKE_OVER_MS, () -> Frame.Bulk.of(runner.takeOver(words == 4)));
            } else {
                defer(call, TAKE_OVER_MS, () -> takeOverAt(other, words == 4));
            }
        } else if (call.is(2, "CHECK")) {
            FollowPlan intended = FollowCommands.plan(call);
            defer(call, TAKE_OVER_MS, () -> Frame.Bulk.of(check(intended)));
        } else {
            throw Errors.SYNTAX;
        }
    }

    private @Nullable NodeView runner(FollowPlan latest) {
        ClusterView view = services.view().get();
        NodeView owner = view.owner(Target.home(latest.standaloneServer()));
        return owner == null || owner.id().equals(view.myself().id()) ? null : owner;
    }

    private boolean reached(String name, long offset) {
        return runner.isSettled() && runner.links().stream().anyMatch(link -> link.name().equals(name) && link.hasReached(offset));
    }

    private String check(FollowPlan intended) throws IOException {
        try (ShardWrites upstream = new ShardWrites(new Server(intended.host(), intended.port()), intended, services)) {
            Json found = new Json();
            try {
                upstream.examine(List.of(), List.of());
            } catch (IOException failure) {
                found.put("problem", failure.getMessage());
            }
            return found.putTexts("gaps", upstream.gaps()).putTexts("warnings", upstream.warnings()).toString();
        }
    }

    private String status(@Nullable FollowPlan latest) {
        if (latest == null || latest.phase() == FollowPlan.Phase.STOPPED) {
            return new Json().put("phase", "none").toString();
        }
        List<LinkStatus> links = runner.links().stream().map(Link::status).toList();
        // the link that is least far; without links, no node is connected to the upstream
        String phase = latest.hasEnded() ? "ended"
                : links.stream().map(LinkStatus::phase).min(Comparator.naturalOrder()).map(LinkStatus.Phase::text).orElse("stopped");
        NodeView myself = services.view().get().myself();
        return new Json()
                .put("source", latest.host() + ":" + latest.port())
                .put("tls", latest.tls())
                .put("user", latest.username())
                .put("standaloneServer", latest.standaloneServer() + 1L)
                .put("phase", phase)
                .put("problem", runner.problem())
                .put("links", links.stream().map(link -> link.json(myself)).toList())
                .toString();
    }

    private void answer(NodeCall call, @Nullable NodeView runner, List<String> words, Consumer<ReplyWriter> own) {
        if (runner == null) {
            own.accept(call.reply());
        } else {
            defer(call, ANSWER_MS, () -> ask(runner, ANSWER_MS, words));
        }
    }

    private Frame takeOverAt(NodeView runner, boolean writersStopped) throws IOException {
        if (writersStopped) {
            Frame answer = ask(runner, TAKE_OVER_MS, List.of("TAKEOVER", STOPPED));
            // a node of 0.1 does not know the word, and takes over without it
            if (!answer.isError() || !answer.text().equals(Errors.SYNTAX.text())) {
                return answer;
            }
        }
        return ask(runner, TAKE_OVER_MS, List.of("TAKEOVER"));
    }

    private Frame ask(NodeView runner, int answerMs, List<String> words) throws IOException {
        try (NodeConnection connection = services.nodes().open(runner)) {
            List<String> request = new ArrayList<>(List.of("CLUSTER", "FOLLOW"));
            request.addAll(words);
            request.add(HERE);
            return connection.ask(answerMs, RequestEncoder.encode(request.toArray(String[]::new)));
        } catch (IOException failure) {
            throw new IOException("The node that follows the source does not answer: " + failure.getMessage(), failure);
        }
    }

    /** What takes so long that the client has to wait for it. */
    private interface Task {
        Frame run() throws IOException;
    }

    private void defer(NodeCall call, int answerMs, Task task) {
        if (call.inTransaction()) {
            throw Errors.err("Command not allowed inside a transaction");
        }
        BlockedClient client = call.session().suspension().block(
                2L * answerMs, reply -> reply.error("TRYAGAIN The node that follows the source does not answer"));
        Thread.ofVirtual().name("follow-answer").start(() -> {
            try {
                Frame answer = task.run();
                client.answer(reply -> pass(answer, reply));
            } catch (CommandException refusal) {
                client.answer(reply -> reply.error(refusal.text()));
            } catch (IOException failure) {
                client.answer(reply -> reply.error("TRYAGAIN " + failure.getMessage()));
            } catch (RuntimeException | Error fault) {
                services.faults().report("CLUSTER FOLLOW", fault);
                client.answer(reply -> reply.error("ERR An internal fault; see the log of this node"));
            }
        });
    }

    private static void pass(Frame answer, ReplyWriter reply) {
        switch (answer) {
            case Frame.Bulk document -> reply.bulk(document.bytes());
            case Frame.IntegerFrame(long number) -> reply.integer(number);
            default -> reply.error(answer.text());
        }
    }
}
