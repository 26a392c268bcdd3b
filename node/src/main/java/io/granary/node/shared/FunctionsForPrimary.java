package io.granary.node.shared;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.client.BlockedClient;
import io.granary.node.client.ClientSession;
import io.granary.node.dispatch.WritesForPrimary;
import io.granary.node.fault.NodeThreads;
import io.granary.node.network.NodeConnection;
import io.granary.node.network.NodeConnector;
import io.granary.node.scripting.Scripting;
import io.granary.node.system.Uncaught;
import io.granary.resp.Frame;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.resp.RequestEncoder;
import io.granary.slots.command.Command;
import io.granary.slots.command.KeyRights;
import java.io.IOException;
import java.util.Arrays;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Lets clients change the functions of the cluster on a replica, too. A replica gets its functions with the data of its primary, so it
 * sends the request there.
 */
final class FunctionsForPrimary implements WritesForPrimary {

    private static final Set<String> COMMANDS =
            Set.of("function|load", "function|delete", "function|flush", "function|restore");
    private static final long TIMEOUT_MS = 15_000;
    private static final String UNKNOWN = "ERR The primary has not answered, so the functions may have changed or not: ";

    private final Sharing sharing;
    private final Scripting scripting;
    private final Supplier<ClusterView> view;
    private final NodeConnector connector;
    private final NodeThreads threads;

    FunctionsForPrimary(Sharing sharing, Scripting scripting, Supplier<ClusterView> view, NodeConnector connector, NodeThreads threads) {
        this.sharing = sharing;
        this.scripting = scripting;
        this.view = view;
        this.connector = connector;
        this.threads = threads;
    }

    @Override
    public boolean forward(ClientSession session, Command<?> command, Request request, KeyRights rights) {
        if (!COMMANDS.contains(command.fullName()) || !sharing.shares(SharedKind.LIBRARY)) {
            return false;
        }
        ClusterView now = view.get();
        NodeView primary = now.myself().primary() == null ? null : now.node(now.myself().primary());
        if (primary == null) {
            return false;
        }
        // the primary sees only the user of this node
        scripting.requireRights(request, rights);
        byte[][] arguments = new byte[request.count()][];
        Arrays.setAll(arguments, request::toBytes);
        BlockedClient client = session.suspension().block(TIMEOUT_MS, reply -> reply.error(UNKNOWN + "no reply in time"));
        threads.startVirtual("functions-for-primary", () -> ask(primary, RequestEncoder.encode(arguments), client));
        return true;
    }

    /** The login is sent as it is. That tells the primary nothing new: a replica logs in to it in the same way to get its data. */
    private void ask(NodeView primary, byte[] request, BlockedClient client) {
        try (NodeConnection peer = connector.open(primary)) {
            Frame answer = peer.ask(request);
            client.answer(reply -> write(answer, reply));
        } catch (IOException | RuntimeException failure) {
            Uncaught.reportIfBug(failure);
            client.answer(reply -> reply.error(UNKNOWN + failure.getMessage()));
        }
    }

    /** The replies of these commands are a status, the name of a library, or an error. */
    private static void write(Frame answer, ReplyWriter reply) {
        switch (answer) {
            case Frame.ErrorFrame error -> reply.error(error.text());
            case Frame.Bulk name -> reply.bulk(name.bytes());
            default -> reply.status(answer.text());
        }
    }
}
