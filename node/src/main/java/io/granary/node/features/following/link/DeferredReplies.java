package io.granary.node.features.following.link;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.client.BlockedClient;
import io.granary.node.client.DeferredCommand;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.network.NodeConnection;
import io.granary.resp.Frame;
import io.granary.resp.ReplyWriter;
import io.granary.resp.RequestEncoder;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Runs a subcommand of CLUSTER FOLLOW on another thread, or forwards it to the runner. A last argument HERE forbids forwarding. */
public final class DeferredReplies {

    public static final Frame OK = new Frame.SimpleString("OK");

    private static final String HERE = "HERE";

    private final LinkServices services;

    /** Work that blocks the client. The client gets an IOException as TRYAGAIN. */
    public interface Task {
        Frame run() throws IOException;
    }

    public DeferredReplies(LinkServices services) {
        this.services = services;
    }

    static boolean isHere(NodeCall call) {
        return call.is(call.argc() - 1, HERE);
    }

    /** The number of arguments without HERE. */
    public static int words(NodeCall call) {
        return isHere(call) ? call.argc() - 1 : call.argc();
    }

    /** The arguments from a position on, without HERE. */
    public static List<String> texts(NodeCall call, int from) {
        return IntStream.range(from, words(call)).mapToObj(call.request()::toText).toList();
    }

    /** The other node that owns a home slot; null if this node must reply itself. */
    public @Nullable NodeView otherRunner(NodeCall call, int standaloneServer) {
        ClusterView view = services.view().get();
        NodeView owner = view.owner(FollowPlan.home(standaloneServer));
        return isHere(call) || owner == null || owner.id().equals(view.myself().id()) ? null : owner;
    }

    /** Runs a task at the runner of a site, which may be this node. */
    public void atRunner(NodeCall call, int replyTimeoutMs, Task task) {
        NodeView other = otherRunner(call, -1);
        List<String> words = texts(call, 2);
        defer(call, replyTimeoutMs, other == null ? task : () -> forward(other, replyTimeoutMs, words));
    }

    public Frame forward(NodeView runner, int replyTimeoutMs, List<String> words) throws IOException {
        try (NodeConnection connection = services.nodes().open(runner)) {
            List<String> request = new ArrayList<>(List.of("CLUSTER", "FOLLOW"));
            request.addAll(words);
            request.add(HERE);
            return connection.ask(replyTimeoutMs, RequestEncoder.encode(request.toArray(String[]::new)));
        } catch (IOException failure) {
            throw new IOException("The node that follows the source does not answer: " + failure.getMessage(), failure);
        }
    }

    /** Runs a task on a virtual thread of this node. */
    public void defer(NodeCall call, int replyTimeoutMs, Task task) {
        if (call.inTransaction()) {
            throw Errors.err("Command not allowed inside a transaction");
        }
        BlockedClient client = call.session().suspension().block(
                2L * replyTimeoutMs,
                new DeferredCommand(reply -> reply.error("TRYAGAIN The node that follows the source does not answer")));
        services.threads().startVirtual("follow-answer", () -> {
            try {
                Frame answer = task.run();
                client.answer(reply -> writeReply(answer, reply));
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

    private static void writeReply(Frame answer, ReplyWriter reply) {
        switch (answer) {
            case Frame.Bulk document -> reply.bulk(document.bytes());
            case Frame.IntegerFrame(long number) -> reply.integer(number);
            case Frame.SimpleString _ -> reply.ok();
            default -> reply.error(answer.text());
        }
    }
}
