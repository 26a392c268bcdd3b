package io.granary.tools.granary;

import io.granary.resp.Frame;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.Links;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Reason;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code granary call}: sends one command to every node. The exit code is 1 if a node refused the command or did not answer. */
@Command(name = "call",
        description = {
            "Sends a command to every node and prints the replies.",
            "If one of its arguments looks like a granary option, put -- before the command."})
final class CallCommand implements Callable<Integer> {

    @Parameters(arity = "1..*", paramLabel = "[HOST:PORT] COMMAND [ARG...]",
            description = "any node of the cluster (default: the cluster of `granary up`), then the command")
    private List<String> words = List.of();

    @Option(names = {"--only-primaries", "--only-masters", "--cluster-only-primaries", "--cluster-only-masters"},
            description = "send the command only to primaries")
    private boolean onlyPrimaries;

    @Option(names = {"--only-replicas", "--cluster-only-replicas"}, description = "send the command only to replicas")
    private boolean onlyReplicas;

    @Option(names = "--only-node", paramLabel = "NODE", description = "send the command only to this node, by ID or address")
    private @Nullable String onlyNode;

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    @Override
    public Integer call() throws IOException {
        Words split = Words.of(words);
        Usage.require(options.spec(), !split.rest().isEmpty(), "missing: COMMAND");
        Usage.require(options.spec(), !(onlyPrimaries && onlyReplicas),
                "--only-primaries and --only-replicas exclude each other");
        Usage.require(options.spec(), onlyNode == null || !onlyPrimaries && !onlyReplicas,
                "--only-node excludes --only-primaries and --only-replicas");
        Seeds seeds = options.seeds(split.cluster());
        Survey survey = seeds.withServers(options.access());
        seeds.requireAnswer(survey);
        NodeReport only = onlyNode == null ? null : options.node(survey, onlyNode);
        List<Map<String, Object>> replies = new ArrayList<>();
        boolean failed = false;
        try (Links links = new Links(options.patientAccess())) {
            for (NodeReport node : survey.reports()) {
                if (only != null ? node == only : node.isPrimary() ? !onlyReplicas : !onlyPrimaries) {
                    failed |= !ask(node, split.rest(), links, replies);
                }
            }
        }
        options.screen().print(Map.of("replies", replies));
        return failed ? ExitCode.FAILED : ExitCode.OK;
    }

    private boolean ask(NodeReport node, List<String> command, Links links, List<Map<String, Object>> replies) {
        Screen screen = options.screen();
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("address", node.address().toString());
        facts.put("id", node.id());
        replies.add(facts);
        try {
            Frame reply = links.call(node, command.toArray());
            String text = ReplyText.raw(reply);
            screen.say(screen.strong(node.address().toString()) + ":" + (text.contains("\n") ? "\n" : " ") + text);
            facts.put("reply", ReplyText.facts(reply));
            return true;
        } catch (ErrorReply refused) {
            screen.say(screen.strong(node.address().toString()) + ": " + screen.bad(refused.getMessage()));
            facts.put("error", refused.getMessage());
        } catch (IOException e) {
            if (command.getFirst().equalsIgnoreCase("SHUTDOWN") && Links.isHangUp(e)) {
                screen.say(screen.strong(node.address().toString()) + ": has shut down");
                facts.put("reply", null);
                return true;
            }
            screen.say(screen.bad(Reason.of(e)));
            facts.put("error", Reason.of(e));
        }
        return false;
    }
}
