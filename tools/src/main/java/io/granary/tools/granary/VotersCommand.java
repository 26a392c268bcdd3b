package io.granary.tools.granary;

import com.google.common.collect.ImmutableMap;
import io.granary.tools.cluster.ClusterVoters;
import io.granary.tools.cluster.Finding;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import io.granary.tools.cluster.VoterSwitch;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code granary voters}: shows or changes which nodes elect the primaries. */
@Command(name = "voters",
        description = {
            "Shows or changes which nodes vote.",
            "By default the primaries with slots vote, so automatic failover requires three shards. Named voters can have any role, "
                    + "so three nodes are enough for high availability. Choose three or five, on different machines. The cluster "
                    + "keeps serving during a change. The exit code is 3 if no majority of the voters is running."})
final class VotersCommand implements Callable<Integer> {

    /** Describes the option of the verbs that create a cluster. */
    static final String OPTION = "name three voters, so that one or two shards fail over automatically: see `granary voters`";
    static final String NEEDS_REPLICAS = "a failover needs replicas: add --replicas 2 for one shard of three nodes, or --replicas 1";

    @Parameters(arity = "0..2", paramLabel = "HOST:PORT", description = ClusterOptions.ANY_NODE)
    private List<String> node = List.of();

    @Option(names = "--set", paramLabel = "NODES", description = "a comma-separated list of voters, by ID or address")
    private @Nullable String names;

    @Option(names = "--owners", description = "let the primaries with slots vote again, as Redis and Valkey require")
    private boolean owners;

    @Option(names = "--force",
            description = "if the majority is permanently lost or a change is stuck, give the votes to the --set nodes, or else to "
                    + "reachable nodes. Reports what may be lost, and asks for confirmation")
    private boolean force;

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    @Override
    public Integer call() throws IOException {
        Usage.require(options.spec(), !owners || (names == null && !force), "--owners goes with neither --set nor --force");
        Survey survey = changed(options.cluster(node).members());
        ClusterVoters voters = survey.voters();
        boolean ok = voters.isMajority(NodeReport::runs);
        List<Finding> warnings = voters.findings();
        Screen screen = options.screen();
        screen.say("Voters: " + voters.text());
        warnings.forEach(screen::say);
        if (!ok) {
            screen.say(screen.bad("No majority of the voters runs") + "; " + survey.command("status", "") + " names the next step");
        } else if (owners && voters.nodes().size() < ClusterVoters.USUAL) {
            screen.warn("With fewer than three shards, no replica takes over by itself now");
        }
        screen.print(ImmutableMap.of("ok", ok, "voters", voters.facts(), "warnings", warnings.stream().map(CheckCommand::facts).toList()));
        return ok ? ExitCode.OK : ExitCode.UNHEALTHY;
    }

    private Survey changed(Survey survey) throws IOException {
        VoterSwitch change = new VoterSwitch(survey, options.access());
        if (!force) {
            return names == null && !owners ? survey : change.set(names == null ? List.of() : nodes(survey, names), options.deadline());
        }
        List<NodeReport> voters = names == null ? survey.voters().survivors() : nodes(survey, names);
        change.requireForceable(voters);
        options.screen().sayAlways(change.loss(voters));
        options.consent().require(options.screen(), "Do this?");
        return change.force(voters, options.deadline());
    }

    private List<NodeReport> nodes(Survey survey, String list) throws IOException {
        List<NodeReport> nodes = new ArrayList<>();
        for (String name : list.split(",", -1)) {
            Usage.require(options.spec(), !name.isBlank(), "--set needs nodes with commas between them");
            NodeReport voter = options.node(survey, name.strip());
            Usage.require(options.spec(), !nodes.contains(voter), "--set names " + voter.address() + " twice");
            nodes.add(voter);
        }
        return nodes;
    }
}
