package io.granary.tools.upgrade;

import io.granary.gossip.ReplicaPriority;
import io.granary.node.config.Promise;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.Replies;
import io.granary.tools.cluster.ClusterVoters;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.Links;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Predicts what a rolling restart would cost even a stable cluster: the service of a shard, or the chance to undo a flush. */
public final class RestartRules {

    private static final String LEAST_REPLICAS = "min-replicas-to-write";
    /** How long a node may need to free its deleted keys after granary undo or MEMORY PURGE. */
    private static final int FREED_MS = 5000;

    private RestartRules() {}

    /** Why clients would not be served throughout; empty if each shard can fail over, and needs no single replica or voter for writes. */
    public static Optional<String> outage(Survey survey, Links links) throws IOException {
        ClusterVoters voters = survey.voters();
        for (NodeReport voter : voters.nodes()) {
            if (voters.areNamed() && !voters.isMajority(node -> node.runs() && !node.equals(voter))) {
                return Optional.of("the voters would have no majority while " + voter.address() + " restarts, so writes would be "
                        + "refused. Name three voters with granary voters --set, or run " + survey.command("voters", "--owners"));
            }
        }
        for (NodeReport primary : survey.answeringOwners()) {
            Optional<String> outage = outage(survey, primary, links);
            if (outage.isPresent()) {
                return outage;
            }
        }
        return Optional.empty();
    }

    /** Names a node with keys that only granary undo can bring back, because they would be lost with the process. */
    public static Optional<String> undoableKeys(Survey survey, Links links) throws IOException {
        for (NodeReport node : survey.answering()) {
            long deleted = Deadline.inMs(FREED_MS).poll(() -> deleted(node, links), keys -> keys == 0);
            if (deleted != 0) {
                return Optional.of("FLUSHALL or FLUSHDB has deleted " + deleted + (deleted == 1 ? " key of " : " keys of ")
                        + node.address() + " in the last minutes, and a restart would make this final. " + survey.command("undo", "")
                        + " undoes it, and " + survey.command("call", "MEMORY PURGE") + " accepts it");
            }
        }
        return Optional.empty();
    }

    private static long deleted(NodeReport node, Links links) throws IOException {
        try {
            return Long.parseLong(Replies.texts(links.call(node, "UNDO", "STATUS")).getOrDefault("deleted", "0"));
        } catch (ErrorReply refused) {
            if (refused.is("NOPERM")) {
                throw new IOException(node.address() + " does not tell whether it keeps deleted keys: " + refused.getMessage(), refused);
            }
            // Redis and Valkey do not know the command
            return 0;
        }
    }

    private static Optional<String> outage(Survey survey, NodeReport primary, Links links) throws IOException {
        List<NodeReport> replicas = survey.replicasOf(primary).stream().filter(NodeReport::inStep).toList();
        if (replicas.isEmpty()) {
            return Optional.of("no replica can take over from " + primary.address()
                    + ", so its clients would wait while it restarts. Add a replica: granary add-node NEW " + primary.address()
                    + " --replica --primary-id " + primary.id());
        }
        if (replicas.stream().allMatch(replica -> replica.priority() == ReplicaPriority.NEVER)) {
            return Optional.of("no replica may take over from " + primary.address() + ", because each has replica-priority 0. "
                    + "Give one another priority, also in its configuration");
        }
        int left = replicas.size() - 1;
        String least = setting(primary, LEAST_REPLICAS, links);
        if (least.matches("\\d{1,9}") && left < Integer.parseInt(least)) {
            return refusedWrites(primary, LEAST_REPLICAS + " " + least, replicas, "set " + LEAST_REPLICAS + " " + left + " on all nodes");
        }
        // with the promise on, the primary goes on without a replica whose process has ended
        long elsewhere = replicas.stream().filter(replica -> !replica.zone().equals(primary.zone())).count();
        if (elsewhere < 2 && primary.info().text("write_quorum").equals("zones")) {
            return refusedWrites(primary, Promise.DIRECTIVE + " zones", replicas, "run " + survey.command("promise", "on"));
        }
        return Optional.empty();
    }

    private static Optional<String> refusedWrites(NodeReport primary, String rule, List<NodeReport> replicas, String instead) {
        return Optional.of("with " + rule + ", " + primary.address() + " would refuse writes while "
                + replicas.getFirst().address() + " restarts. Add a replica, or " + instead + " until the upgrade is complete");
    }

    /** The value of a directive; empty if the server does not have the directive, or does not show it to this user. */
    static String setting(NodeReport node, String name, Links links) throws IOException {
        try {
            return Replies.setting(links.call(node, "CONFIG", "GET", name));
        } catch (ErrorReply _) {
            return "";
        }
    }
}
