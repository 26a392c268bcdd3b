package io.granary.node.simulation;

import java.nio.charset.StandardCharsets;

/** What the rewritten classes of Granary and Netty call, beside the hooks of the JDK. {@link Edits} names the callers. */
public final class SimulatorHooks {

    private SimulatorHooks() {}

    public static void execute(Runnable task) {
        Thread.ofVirtual().name("global").start(task);
    }

    /** The first of several unused ports. */
    public static int next(int count) {
        return Simulation.current().network().unusedPorts(count);
    }

    /** The platform thread whose work the running thread does, or else the running thread. */
    public static Thread currentThread() {
        return Simulation.current().scheduler().standsFor();
    }

    public static void log(byte[] lines) {
        Simulation.note(new String(lines, StandardCharsets.UTF_8));
    }

    public static void mayStall() {
        Simulation.mayStall();
    }
}
