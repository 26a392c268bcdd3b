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
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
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
                    + "If it may have the only copy of some writes, the command says so, and asks for confirmation."})
final class DelNodeCommand implements Callable<Integer> {

    @Parameters(arity = "1..*", paramLabel = "[HOST:PORT] NODE",
            description = "any node of the cluster (default: the node to remove, or the cluster of `granary up`), then the "
                    + "node to remove, by ID or address. Several nodes may follow HOST:PORT")
    private List<String> words = List.of();

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    @Override
    public Integer call() throws IOException {
        boolean named = words.size() > 1 || (!options.nodeGiven() && Words.isAddress(words.getFirst()));
        List<String> seed = named ? words.subList(0, 1) : List.of();
        List<String> names = words.size() > 1 ? words.subList(1, words.size()) : words;
        Survey survey = surveyAfterLoading(seed, names, options.deadline());
        List<NodeReport> leavers = find(survey, names);
        List<Map<String, Object>> facts = new ArrayList<>();
        try (Links links = new Links(options.access())) {
            agree(leavers.stream().map(leaver -> new Leaving(survey, leaver, links)).toList());
            for (NodeReport leaver : leavers) {
                // each removal changes the voters and the replicas, and may reset the node that was asked first
                Survey now = facts.isEmpty() ? survey : Survey.spreadingFrom(
                        survey.answering().stream().filter(node -> !leavers.contains(node)).map(NodeReport::address).toList(),
                        options.access()).members();
                facts.add(remove(now, facts.isEmpty() ? leaver : options.node(now, leaver.id()), links));
            }
        }
        Screen screen = options.screen();
        screen.print(facts.size() == 1 ? facts.getFirst() : ImmutableMap.of("ok", true, "nodes", facts));
        survey.unreachable().stream().filter(node -> !leavers.contains(node)).forEach(node ->
                screen.warn(node.address() + " does not answer and still knows it; repeat del-node when it is back"));
        return ExitCode.OK;
    }

    private List<NodeReport> find(Survey survey, List<String> names) throws IOException {
        Set<NodeReport> nodes = new LinkedHashSet<>();
        for (String name : names) {
            nodes.add(options.node(survey, name));
        }
        return List.copyOf(nodes);
    }

    /** Requires that each node can leave, states the losses, and asks once. */
    private void agree(List<Leaving> leavings) throws IOException {
        Optional<String> objection = leavings.stream().flatMap(leaving -> leaving.objection().stream()).findFirst();
        if (objection.isPresent()) {
            throw new IOException(objection.get() + "; nothing was changed");
        }
        options.consent().requireFor(options.screen(), leavings.stream().flatMap(leaving -> leaving.loss().stream()).toList());
    }

    private Map<String, Object> remove(Survey survey, NodeReport leaver, Links links) throws IOException {
        Screen screen = options.screen();
        Leaving leaving = new Leaving(survey, leaver, links);
        // an earlier removal may have left this node as the last replica
        Optional<String> objection = leaving.objection();
        if (objection.isPresent()) {
            throw new IOException(objection.get());
        }
        // each step has its own deadline, because the operator's answer or a full sync may have taken long
        Optional<ClusterVoters> voters = leaving.moveVote(options.deadline());
        voters.ifPresent(now -> screen.say("Voters: " + now.text()));
        Map<NodeReport, NodeReport> moved = leaving.moveReplicas(options.deadline()).orElseThrow(() -> new IOException(
                "a replica of " + leaver.address() + " has not got another primary's data after " + options.timeout()
                        + "; del-node may be repeated"));
        moved.forEach((replica, primary) -> screen.say(replica.address() + " follows " + primary.address() + " now"));
        if (!leaving.forget(options.deadline())) {
            throw new IOException("some nodes still know " + leaver.address() + " after " + options.timeout()
                    + "; del-node may be repeated with its id");
        }
        Map<String, Object> facts = tell(leaver, moved, leaving.reset(options.deadline()));
        leaving.warning().ifPresent(screen::warn);
        voters.ifPresent(now -> now.findings().forEach(screen::say));
        return facts;
    }

    /** A node cannot be reset while it loads. A primary that has given its last slot away loads the data of another one. */
    private Survey surveyAfterLoading(List<String> seed, List<String> names, Deadline deadline) throws IOException {
        if (names.stream().anyMatch(seed::contains)) {
            awaitLoaded(options.seeds(seed).addresses().getFirst(), deadline);
        }
        Survey survey = options.cluster(seed);
        List<NodeReport> loading = find(survey, names).stream().filter(NodeReport::loads).toList();
        for (NodeReport leaver : loading) {
            awaitLoaded(leaver.address(), deadline);
        }
        return loading.isEmpty() ? survey : options.cluster(seed);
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

    private Map<String, Object> tell(NodeReport leaver, Map<NodeReport, NodeReport> moved, boolean reset) {
        Screen screen = options.screen();
        List<Map<String, Object>> replicas = new ArrayList<>();
        moved.forEach((replica, primary) ->
                replicas.add(ImmutableMap.of("replica", replica.address().toString(), "primary", primary.address().toString())));
        screen.say(screen.good(leaver.address() + " is no member any more") + (reset ? "" : "; it does not answer: remove"
                + " its nodes.conf before it is started again, or it will come back"));
        return ImmutableMap.of("ok", true, "address", leaver.address().toString(), "id", leaver.id(), "replicas", replicas, "reset", reset);
    }
}
