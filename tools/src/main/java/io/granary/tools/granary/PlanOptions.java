package io.granary.tools.granary;

import java.nio.file.Path;
import picocli.CommandLine.Option;

/** The options of verbs that make a plan before they move anything. */
final class PlanOptions {

    @Option(names = {"--dry-run", "--simulate", "--cluster-simulate"}, description = "only show the plan")
    private boolean dryRun;

    @Option(names = "--plan-file", paramLabel = "FILE",
            description = "only save the plan to a file, for `granary apply FILE`")
    private Path file;

    /** Whether only the plan is requested, without any move. */
    boolean planOnly() {
        return dryRun || file != null;
    }

    /** The file for the plan; null if the plan is not to be saved. */
    Path file() {
        return file;
    }
}
