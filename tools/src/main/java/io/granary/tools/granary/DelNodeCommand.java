package io.granary.tools.granary;

import com.google.common.collect.ImmutableMap;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.ClusterVoters;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.Leaving;
import io.granary.tools.cluster.Links;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code granary del-node}: removes a node from its cluster. */
@Command(name = "del-node",
        description = {
            "Removes a node without slots from its cluster.",
            "If the node is a named voter, its vote first passes to a non-voting member; if there is none, the voter list shrinks. "
                    + "Its replicas are reassigned, the other nodes forget it, and it is reset. This also works if the node is down. "
                    + "If it may have the only copy of some writes, the command warns, and asks for confirmation in a terminal. It "
                    + "always asks if a primary is waiting for the node's data."})
final class DelNodeCommand implements Callable<Integer> {

    @Parameters(arity = "1..2", paramLabel = "[HOST:PORT] NODE",
            description = "any node of the cluster (default: the node to remove, or the cluster of `granary up`), then the "
                    + "node to remove, by ID or address")
    private List<String> words = List.of();

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    @Override
    public Integer call() throws IOException {
        boolean named = words.size() == 2 || !options.nodeGiven() && Words.isAddress(words.getFirst());
        Survey survey = surveyAfterLoading(named ? words.subList(0, 1) : List.of(), options.deadline());
        NodeReport leaver = options.node(survey, words.getLast());
        Screen screen = options.screen();
        try (Links links = new Links(options.access())) {
            Leaving leaving = new Leaving(survey, leaver, links);
            String objection = leaving.objection().orElse(null);
            if (objection != null) {
                throw new IOException(objection + "; nothing was changed");
            }
            if (leaving.waitingPrimary().isPresent()) {
                leaving.loss().ifPresent(screen::sayAlways);
                options.consent().require(screen, "Do this?");
            } else {
                options.consent().requireAtTerminal(screen, leaving.loss().stream().toList());
            }
            // the operator may have taken long to answer
            Deadline deadline = options.deadline();
            Optional<ClusterVoters> voters = leaving.moveVote(deadline);
            voters.ifPresent(now -> screen.say("Voters: " + now.text()));
            Map<NodeReport, NodeReport> moved = leaving.moveReplicas(deadline).orElseThrow(() -> new IOException(
                    "a replica of " + leaver.address() + " has not got another primary's data after " + options.timeout()
                            + "; del-node may be repeated"));
            moved.forEach((replica, primary) -> screen.say(replica.address() + " follows " + primary.address() + " now"));
            if (!leaving.forget(deadline)) {
                throw new IOException("some nodes still know " + leaver.address() + " after " + options.timeout()
                        + "; del-node may be repeated with its id");
            }
            tell(survey, leaver, moved, leaving.reset(deadline));
            leaving.warning().ifPresent(screen::warn);
            voters.ifPresent(now -> now.findings().forEach(screen::say));
        }
        return ExitCode.OK;
    }

    /** A node cannot be reset while it loads. A primary that has given its last slot away loads the data of another one. */
    private Survey surveyAfterLoading(List<String> seed, Deadline deadline) throws IOException {
        if (seed.contains(words.getLast())) {
            awaitLoaded(options.seeds(seed).addresses().getFirst(), deadline);
        }
        Survey survey = options.cluster(seed);
        NodeReport leaver = options.node(survey, words.getLast());
        if (!leaver.loads()) {
            return survey;
        }
        awaitLoaded(leaver.address(), deadline);
        return options.cluster(seed);
    }

    private void awaitLoaded(Address node, Deadline deadline) throws IOException {
        Deadline.Condition loaded = () -> !NodeReport.of(node, options.access()).loads();
        if (loaded.holds()) {
            return;
        }
        options.screen().say(node + " is loading data: waiting for it");
        if (!deadline.await(loaded)) {
            throw new IOException(node + " is still loading data after " + options.timeout() + "; nothing was changed");
        }
    }

    private void tell(Survey survey, NodeReport leaver, Map<NodeReport, NodeReport> moved, boolean reset) {
        Screen screen = options.screen();
        List<Map<String, Object>> replicas = new ArrayList<>();
        moved.forEach((replica, primary) ->
                replicas.add(ImmutableMap.of("replica", replica.address().toString(), "primary", primary.address().toString())));
        screen.print(ImmutableMap.of(
                "ok", true, "address", leaver.address().toString(), "id", leaver.id(), "replicas", replicas, "reset", reset));
        screen.say(screen.good(leaver.address() + " is no member any more") + (reset ? "" : "; it does not answer: remove"
                + " its nodes.conf before it is started again, or it will come back"));
        survey.reports().stream().filter(node -> !node.reachable() && !node.id().equals(leaver.id())).forEach(node ->
                screen.warn(node.address() + " does not answer and still knows it; repeat del-node when it is back"));
    }
}
