package io.granary.tools.move;

import io.granary.slots.SlotSet;
import io.granary.tools.client.Access;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.Checkup;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.StopSign;
import io.granary.tools.cluster.StrayKeys;
import io.granary.tools.cluster.Survey;
import io.granary.tools.plan.SlotCosts;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/**
 * Slot migrations that an earlier run of the tool has started. They continue without it, and the owners of their slots are not
 * certain until they end.
 */
public final class EarlierMigrations {

    private EarlierMigrations() {}

    /**
     * Waits for the migrations. Afterwards, the survey is out of date, even if it showed no migration.
     *
     * @param tell is called with a line of text for each migration that the tool waits for
     */
    public static void await(Survey survey, Access access, Consumer<String> tell) throws IOException {
        for (NodeReport primary : survey.primaries()) {
            await(primary, survey, access, tell);
        }
    }

    private static void await(NodeReport source, Survey survey, Access access, Consumer<String> tell) throws IOException {
        try (Connection connection = Connection.open(source.address(), access)) {
            List<MigrationJob> jobs = MigrationJob.of(connection);
            for (MigrationJob job : jobs) {
                if (job.isExport() && job.isRunning()) {
                    NodeReport target = survey.find(job.targetId()).orElseThrow(() -> new IOException(
                            "slots are on their way to " + job.targetId() + ", which is not in the cluster any more"));
                    tell.accept("A move of " + Checkup.slots(job.slots()) + " from " + source.address() + " to "
                            + target.address() + " is still running: waiting for it");
                    MigrationJob ended = new Migrations(access, SlotCosts.equal(), new Progress(0, 0), new StopSign())
                            .await(connection, target, job.name(), _ -> { });
                    tell.accept(ended.hasSucceeded() ? "It is done" : "It was rolled back (" + ended.outcome() + ")");
                }
            }
            SlotSet exported = jobs.stream().filter(MigrationJob::isExport).map(MigrationJob::slots).reduce(SlotSet.EMPTY, SlotSet::plus);
            if (!exported.isEmpty()) {
                StrayKeys.awaitDeletion(source.address(), exported, access, _ -> { });
            }
        } catch (ErrorReply _) {
            // This node does not support such migrations.
        }
    }
}
