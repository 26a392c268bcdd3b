package io.granary.node.cluster;

import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.LOADING;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.STALE;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeId;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.gossip.VoterList;
import io.granary.gossip.VotersView;
import io.granary.node.client.BlockedClient;
import io.granary.node.client.DeferredCommand;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.system.Uncaught;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** CLUSTER VOTERS: shows which nodes vote, or changes that. */
final class VotersCommand {

    private final ClusterServices services;

    VotersCommand(ClusterServices services) {
        this.services = services;
    }

    Command<SlotCall> row() {
        return Command.of("CLUSTER VOTERS", "[SET node-id [node-id ...] | FORCE node-id [node-id ...] | OWNERS]",
                        services.inCluster(this::run))
                .group(Group.CLUSTER)
                .doc("Granary 0.5.0", "O(N) where N is the number of nodes", "Returns or changes the nodes that vote.")
                .flags(ADMIN, NOSCRIPT, LOADING, STALE)
                .tips("nondeterministic_output");
    }

    private void run(SlotCall call) {
        Request request = call.request();
        if (request.count() == 2) {
            show(services.view(), call.reply());
            return;
        }
        boolean force = request.is(2, "FORCE");
        if (!(request.count() == 3 ? request.is(2, "OWNERS") : force || request.is(2, "SET"))) {
            throw Errors.SYNTAX;
        }
        if (!(call instanceof NodeCall caller) || caller.inTransaction()) {
            throw Errors.err("The voters cannot be changed inside a transaction");
        }
        // one ID too many is enough for the error
        List<String> ids = IntStream.range(3, request.count()).limit(VoterList.MAX_VOTERS + 1).mapToObj(request::toText).toList();
        BlockedClient client = caller.session().suspension().block(0, DeferredCommand.withoutTimeout());
        CompletableFuture<Output.Answer> changed = services.order(new OperatorRequest.SetVoters(ids, force));
        changed.thenRun(Uncaught.reporting(() -> SetSlotCommand.answer(client, changed.resultNow())));
    }

    private static void show(ClusterView view, ReplyWriter reply) {
        VotersView voters = view.voters();
        VoterList list = voters.list();
        reply.map(8);
        reply.bulk("version");
        reply.integer(list.version());
        list(reply, "kind", "voters", list.voters(), voters.owners());
        list(reply, "next-kind", "next", list.next(), voters.owners());
        ids(reply, "witnesses", voters.witnesses());
        ids(reply, "silent", voters.ids().stream().filter(id -> !view.reaches(id)).toList());
        reply.bulk("majority");
        reply.integer(voters.isMajority(view::reaches) ? 1 : 0);
    }

    private static void list(ReplyWriter reply, String kindField, String field, @Nullable List<NodeId> named, List<NodeId> owners) {
        reply.bulk(kindField);
        reply.bulk(named == null ? "none" : named.isEmpty() ? "owners" : "named");
        ids(reply, field, named == null ? List.of() : named.isEmpty() ? owners : named);
    }

    private static void ids(ReplyWriter reply, String field, List<NodeId> ids) {
        reply.bulk(field);
        reply.array(ids.size());
        ids.forEach(id -> reply.bulk(id.hex()));
    }
}
