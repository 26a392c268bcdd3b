package io.granary.tools.granary;

import com.google.common.collect.ImmutableMap;
import io.granary.tools.client.Access;
import io.granary.tools.cluster.Checkup;
import io.granary.tools.cluster.Survey;
import io.granary.tools.move.MigrationJob;
import java.util.List;
import java.util.Map;

/** The slot migrations in progress in a cluster, as {@code check} and {@code info} show them. */
record RunningMoves(Survey survey, List<MigrationJob> jobs) {

    static RunningMoves in(Survey survey, Access access) {
        return new RunningMoves(survey, MigrationJob.running(survey, access));
    }

    void show(Screen screen) {
        for (MigrationJob job : jobs) {
            long waiting = job.waitingBytes();
            screen.say(screen.strong("moving") + "   " + Checkup.slots(job.slots()) + " from "
                    + survey.name(job.sourceId()) + " to " + survey.name(job.targetId()) + ": "
                    + job.state() + (waiting > 0 ? ", " + Table.grouped(waiting) + " bytes to send" : ""));
        }
    }

    List<Map<String, Object>> facts() {
        return jobs.stream().map(RunningMoves::facts).toList();
    }

    private static Map<String, Object> facts(MigrationJob job) {
        return ImmutableMap.of(
                "name", job.name(),
                "source", job.sourceId(),
                "target", job.targetId(),
                "slots", NodeFacts.ranges(job.slots()),
                "state", job.state());
    }
}
