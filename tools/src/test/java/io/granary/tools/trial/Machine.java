package io.granary.tools.trial;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Runs the processes of a {@link TrialNode}, one after the other. */
interface Machine {

    /** @param log gets the output of the process, after what it contains */
    void start(List<String> words, Path log) throws IOException;

    boolean isRunning();

    /** Ends the process as {@code kill -9} does. Does nothing if no process runs. */
    void kill();

    /** Asks the process to end, as SIGTERM does. It may take a while, or refuse. */
    void terminate();

    /** Returns when all threads of the process stand still. Its sockets stay open. */
    void pause() throws IOException;

    void resume() throws IOException;

    long pid();
}
