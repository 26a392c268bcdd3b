package io.granary.node.kit;

import io.granary.node.config.Configuration;
import io.granary.node.fault.Faults;
import io.granary.node.fault.NodeThreads;
import io.granary.node.log.NodeLog;
import io.granary.node.process.Shutdown;
import io.granary.node.system.Clock;

/** For tests of parts without a node around them. */
public final class TestFaults {

    private TestFaults() {}

    /** Threads that print their faults. */
    public static NodeThreads threads() {
        return new Faults(NodeLog.open(Configuration.of(), System.err), Clock.SYSTEM, new Shutdown(), () -> { }).threads();
    }
}
