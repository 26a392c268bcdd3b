package io.granary.tools.following;

import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.nio.file.Path;

/** Starts the servers of the old side. */
interface OldProgram {

    /** Starts a server that saves only on request, and sends a snapshot without delay. Returns when it answers. */
    TrialNode start(Path folder, String... directives) throws IOException;

    /** Whether a take-over needs {@code --writers-stopped}. */
    default boolean needsStoppedWriters() {
        return false;
    }
}
