package io.granary.tools.move;

import io.granary.resp.Frame;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Access;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorText;
import io.granary.tools.client.Replies;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import io.granary.tools.plan.PlanFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** One row of CLUSTER GETSLOTMIGRATIONS: a present or past slot migration of a node. */
public record MigrationJob(Map<String, String> fields) {

    private static final Set<String> ENDED = Set.of("success", "failed", "cancelled", "canceled");

    /** The running migrations of a cluster, each listed once. The report of the source is preferred to that of the target. */
    public static List<MigrationJob> running(Survey survey, Access access) {
        Map<String, MigrationJob> found = new LinkedHashMap<>();
        for (NodeReport primary : survey.primaries()) {
            try (Connection connection = Connection.open(primary.address(), access)) {
                of(connection).stream().filter(MigrationJob::isRunning)
                        .forEach(job -> found.merge(job.name(), job, (a, b) -> a.isExport() ? a : b));
            } catch (IOException _) {
                // This node does not support such migrations, or has just stopped. The survey reports a stopped node.
            }
        }
        return List.copyOf(found.values());
    }

    static List<MigrationJob> of(Connection node) throws IOException {
        List<MigrationJob> jobs = new ArrayList<>();
        for (Frame row : node.call("CLUSTER", "GETSLOTMIGRATIONS").items()) {
            jobs.add(new MigrationJob(Replies.texts(row)));
        }
        return jobs;
    }

    private String field(String name) {
        return fields.getOrDefault(name, "");
    }

    public String name() {
        return field("name");
    }

    boolean isExport() {
        return field("operation").equalsIgnoreCase("EXPORT");
    }

    public boolean isRunning() {
        return !ENDED.contains(field("state"));
    }

    boolean hasSucceeded() {
        return field("state").equals("success");
    }

    /** A further try would meet this failure again. */
    boolean ranOutOfMemory() {
        return ErrorText.IMPORT_OUT_OF_MEMORY.isIn(field("message"));
    }

    /** The slots, which the node reports as {@code 0-99 200-200}. */
    public SlotSet slots() {
        return PlanFile.slots(field("slot_ranges"));
    }

    public String targetId() {
        return field("target_node");
    }

    public String sourceId() {
        return field("source_node");
    }

    /** The state with the names of Valkey: {@code snapshotting}, {@code replicating}... */
    public String state() {
        return field("state");
    }

    /** The bytes that the source still has to send, or -1 if the node does not report them. */
    public long waitingBytes() {
        String bytes = field("remaining_repl_size");
        return bytes.isEmpty() ? -1 : Long.parseLong(bytes);
    }

    /** How many slots were copied to the target, apart from later changes; 0 if the node does not report it. */
    int slotsCopied() {
        return field("slots_copied").isEmpty() ? 0 : Integer.parseInt(field("slots_copied"));
    }

    /** As {@link #slotsCopied}. */
    long keysCopied() {
        return field("keys_copied").isEmpty() ? 0 : Long.parseLong(field("keys_copied"));
    }

    /** The state, and the reason if the node reports one. */
    String outcome() {
        return field("state") + (field("message").isEmpty() ? "" : ": " + field("message"));
    }
}
