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
        Sample next = new Sample(nowNs, questions + answers.size(), id, info, cluster, List.of(), self, latencies, migrations,
                slowCalls, blocked, configuration, null);
        for (Map.Entry<Question, Frame> answer : answers.entrySet()) {
            next = next.with(answer.getKey(), answer.getValue());
        }
        return next;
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

    private Sample with(Question question, Frame answer) {
        List<NodeEntry> view = question == Question.NODES ? NodeEntry.parseAll(answer.text()) : known;
        return new Sample(atNs, questions,
                question == Question.ID ? answer.text() : id,
                question == Question.INFO ? InfoText.parse(answer.text()) : info,
                question == Question.CLUSTER ? InfoText.parse(answer.text()) : cluster,
                view, view.stream().filter(NodeEntry::myself).findFirst().orElse(self),
                question == Question.LATENCY ? Latencies.of(answer) : latencies,
                question == Question.MIGRATIONS ? answer.items().stream().map(row -> new MigrationJob(Replies.texts(row)))
                        .filter(MigrationJob::isRunning).toList() : migrations,
                question == Question.SLOW_CALLS ? SlowCall.all(answer, slowCalls) : slowCalls,
                question == Question.CLIENTS ? BlockedClient.all(answer.text()) : blocked,
                question == Question.CONFIGURATION ? Replies.texts(answer) : configuration,
                question == Question.PROBLEMS ? NodeProblem.parseAll(answer) : problems);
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
