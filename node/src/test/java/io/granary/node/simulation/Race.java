package io.granary.node.simulation;

/** Lets a reader race with a writer in a {@link Simulated} test of a single class. Both may be preempted at each shared access. */
public final class Race {

    private static final int READS_MAX = 10_000;

    private Race() {}

    /** Runs the writer once on a new thread, and repeats the reader until the writer has ended. */
    public static void run(Runnable writer, Runnable reader) {
        Simulation.preemptThreads();
        Simulation.newHost("race").run(() -> {
            Thread writing = Thread.startVirtualThread(writer);
            for (int reads = 0; writing.isAlive(); reads++) {
                if (reads == READS_MAX) {
                    throw new AssertionError("the writer does not end");
                }
                reader.run();
                Simulation.current().scheduler().stall(0);
            }
        });
    }
}
