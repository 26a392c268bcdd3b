package io.granary.node.commands;

import static io.granary.slots.command.CommandFlag.ALLOW_BUSY;
import static io.granary.slots.command.CommandFlag.LOADING;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.STALE;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.granary.node.dispatch.NodeCall;
import io.granary.node.problem.Problem;
import io.granary.node.problem.Problems;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.AclCategory;
import io.granary.slots.command.Command;
import io.granary.slots.command.Group;
import io.granary.slots.command.Reach;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** PROBLEMS: what is wrong with this node. */
public final class ProblemCommands {

    private static final int FIELDS = 8;

    private final Supplier<Problems> problems;

    public ProblemCommands(Supplier<Problems> problems) {
        this.problems = problems;
    }

    public List<Command<NodeCall>> table() {
        return Command.family(Group.SERVER,
                Command.of("PROBLEMS", "", this::list)
                        .reach(Reach.ADMINISTRATION)
                        .doc("Granary 0.3.0", "O(N) where N is the number of nodes in the cluster.",
                                "Returns what is wrong with this node, the worst first. It answers in every state of the node.")
                        .flags(NOSCRIPT, LOADING, STALE, ALLOW_BUSY)
                        .categories(AclCategory.DANGEROUS)
                        .tips("nondeterministic_output", "request_policy:all_nodes", "response_policy:special"));
    }

    private void list(NodeCall call) {
        List<Problems.Open> all = problems.get().now();
        ReplyWriter reply = call.reply();
        reply.array(all.size());
        for (Problems.Open open : all) {
            Problem problem = open.problem();
            reply.map(FIELDS);
            field(reply, "code", problem.code().label());
            field(reply, "effect", problem.effect().label());
            reply.bulk("since");
            reply.integer(open.sinceMs());
            field(reply, "slots", problem.slots().ranges().stream().map(Object::toString).collect(Collectors.joining(" ")));
            reply.bulk("nodes");
            reply.array(problem.nodes().size());
            problem.nodes().forEach(reply::bulk);
            field(reply, "cause", problem.cause());
            field(reply, "advice", problem.advice());
            reply.bulk("facts");
            Map<String, String> facts = problem.allFacts();
            reply.map(facts.size());
            facts.forEach((name, value) -> field(reply, name, value));
        }
    }

    private static void field(ReplyWriter reply, String name, String value) {
        reply.bulk(name);
        reply.bulk(value.getBytes(UTF_8));
    }
}
