package io.granary.tools.dashboard;

import io.granary.resp.Frame;
import io.granary.tools.client.Address;
import io.granary.tools.client.Replies;
import io.granary.tools.cluster.Databases;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.cluster.NodeEntry;
import io.granary.tools.cluster.NodeProblem;
import io.granary.tools.cluster.ServerReport;
import io.granary.tools.move.MigrationJob;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What a node has answered up to one moment. Questions that are not asked every time keep their last answer.
 *
 * @param atNs when the last answers came
 * @param questions how many commands the dashboard has sent to this node since it connected
 * @param known the cluster as the node sees it; empty if it was not asked for it this time
 * @param self what the node last said about itself; null if it has never been asked
 * @param problems null if the node has not told them this time
 */
record Sample(
        long atNs, long questions, String id, InfoText info, InfoText cluster, List<NodeEntry> known, @Nullable NodeEntry self,
        Latencies latencies, List<MigrationJob> migrations, List<SlowCall> slowCalls, List<BlockedClient> blocked,
        Map<String, String> configuration, @Nullable List<NodeProblem> problems) {

    private static final InfoText NOTHING = InfoText.parse("");

    static final Sample NONE = new Sample(
            0, 0, "", NOTHING, NOTHING, List.of(), null, Latencies.NONE, List.of(), List.of(), List.of(), Map.of(), null);

    /** This sample with newer answers. */
    Sample with(Map<Question, Frame> answers, long nowNs) {
        List<NodeEntry> view = parsed(answers, Question.NODES, reply -> NodeEntry.parseAll(reply.text())).orElse(List.of());
        return new Sample(nowNs, questions + answers.size(),
                parsed(answers, Question.ID, Frame::text).orElse(id),
                parsed(answers, Question.INFO, reply -> InfoText.parse(reply.text())).orElse(info),
                parsed(answers, Question.CLUSTER, reply -> InfoText.parse(reply.text())).orElse(cluster),
                view, view.stream().filter(NodeEntry::myself).findFirst().orElse(self),
                parsed(answers, Question.LATENCY, Latencies::of).orElse(latencies),
                parsed(answers, Question.MIGRATIONS, Sample::runningJobs).orElse(migrations),
                parsed(answers, Question.SLOW_CALLS, reply -> SlowCall.all(reply, slowCalls)).orElse(slowCalls),
                parsed(answers, Question.CLIENTS, reply -> BlockedClient.all(reply.text())).orElse(blocked),
                parsed(answers, Question.CONFIGURATION, Replies::texts).orElse(configuration),
                parsed(answers, Question.PROBLEMS, NodeProblem::parseAll).orElse(null));
    }

    private static <T> Optional<T> parsed(Map<Question, Frame> answers, Question question, Function<Frame, T> parser) {
        return Optional.ofNullable(answers.get(question)).map(parser);
    }

    private static List<MigrationJob> runningJobs(Frame reply) {
        return reply.items().stream().map(Replies::texts).map(MigrationJob::new).filter(MigrationJob::isRunning).toList();
    }

    /**
     * This sample with the view that a server without a cluster has of its primary or its replicas. While a replica has its primary, it
     * tells nothing: the primary may have another address for it. The replicas of a standalone port are members of a cluster, and tell
     * nothing either.
     *
     * @param watched the ID by which the dashboard knows the node
     */
    Sample at(Address node, String watched) {
        if (!isServer() && !watched.equals(ServerReport.id(node))) {
            return this;
        }
        List<NodeEntry> view = !isServer() || info.text("master_link_status").equals("up") ? List.of() : ServerReport.view(node, info);
        return new Sample(atNs, questions, "", info, cluster, view, null, latencies, List.of(), slowCalls, blocked, configuration,
                ServerReport.ofServer(problems));
    }

    /** Whether the node is a server without a cluster. */
    boolean isServer() {
        return ServerReport.isFrom(info);
    }

    /** A number of INFO, or 0 if the node does not report it. */
    long count(String field) {
        return Math.max(0, info.number(field));
    }

    /** The keys of all databases. */
    long keys() {
        return Databases.keys(info);
    }

    /** The processor time that the node has used. */
    double processorSeconds() {
        return seconds("used_cpu_sys") + seconds("used_cpu_user");
    }

    private double seconds(String field) {
        String text = info.text(field);
        return text.isEmpty() ? 0 : Double.parseDouble(text);
    }

    /** The seconds that the node has been running; a smaller number than before is a restart. */
    long uptimeSeconds() {
        return info.number("uptime_in_seconds");
    }

    boolean isPrimary() {
        return !info.text("role").equals("slave");
    }
}
