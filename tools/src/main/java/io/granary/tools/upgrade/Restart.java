package io.granary.tools.upgrade;

import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Stability;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.util.Optional;

/** One node that restarts: what the command and the node have done so far. */
final class Restart {

    private final NodeReport before;
    private final String line;
    private NodeReport after;
    private boolean commandRuns = true;
    private Optional<String> problem = Optional.empty();

    /** @param line the command that restarts the node */
    Restart(NodeReport before, String line) {
        this.before = before;
        this.after = before;
        this.line = line;
    }

    /** Compares the node and the cluster with their state before. Fails at once if the command has failed. */
    void check(Survey survey, Process command) throws IOException {
        commandRuns = command.isAlive();
        if (!commandRuns && command.exitValue() != 0) {
            throw new IOException("the command for " + before.address() + " has failed with exit code " + command.exitValue() + ": " + line
                    + "\nCorrect the command or what it reports, and check that " + before.address() + " runs");
        }
        after = survey.reports().stream().filter(node -> node.id().equals(before.id())).findFirst()
                .orElseGet(() -> survey.reports().stream().filter(node -> node.address().equals(before.address())).findFirst()
                        .orElse(before));
        problem = Stability.beforeRestart(survey);
    }

    boolean isComplete() {
        return !commandRuns && isNewProcess() && problem.isEmpty();
    }

    NodeReport after() {
        return after;
    }

    private boolean isNewProcess() {
        return after.reachable() && !runId(after).equals(runId(before));
    }

    private static String runId(NodeReport node) {
        return node.info().text("run_id");
    }

    /** A text that changes with each phase of the restart. */
    String phase() {
        return commandRuns + " " + after.runs() + " " + runId(after) + " " + problem.isPresent();
    }

    /** Why the restart is not complete, and the next step. */
    String reason() {
        if (after.reachable() && !isNewProcess()) {
            return before.address() + " has not restarted: its process is the same as before. The command has to stop the node and "
                    + "start the new version: " + line;
        }
        if (problem.isPresent()) {
            return problem.get();
        }
        return before.address() + " runs again, but the command has not ended. The command has to start the node in the background: "
                + line;
    }
}
