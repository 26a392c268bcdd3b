package io.granary.node.trial;

/** Runs the processes of one node, one after the other. Each of them finds the files of the one before. */
public interface Machine {

    void start();

    boolean isRunning();

    /** Ends the process as {@code kill -9} does. Does nothing if no process runs. */
    void kill();

    /** Asks the process to end, as SIGTERM does. It may take a while, or refuse. */
    void terminate();

    /**
     * Stops all threads of the process. Its sockets stay open. Returns false if the process is down, or if another caller has to resume it.
     */
    boolean pause();

    void resume();

    /** Pauses the process while an action runs. Does nothing if {@link #pause} returns false. */
    default void pauseWhile(Runnable action) {
        if (pause()) {
            try {
                action.run();
            } finally {
                resume();
            }
        }
    }
}
