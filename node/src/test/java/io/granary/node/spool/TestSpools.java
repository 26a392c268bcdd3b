package io.granary.node.spool;

import io.granary.node.fault.Faults;
import io.granary.node.log.NodeLog;
import io.granary.node.process.MemoryBudget;
import io.granary.node.process.Shutdown;
import io.granary.node.system.Clock;
import io.granary.persistence.disk.FileDisk;
import io.netty.buffer.ByteBufAllocator;
import java.nio.file.Path;

/** Spools for the tests of single parts. */
public final class TestSpools {

    private TestSpools() {}

    /** Spools whose bytes stay in memory. */
    public static Spools withoutDisk() {
        return in(new SpoolFolder(new FileDisk(), () -> Path.of("/dev/null/spools"), () -> 0, () -> "name"), ByteBufAllocator.DEFAULT);
    }

    static Spools in(SpoolFolder folder, ByteBufAllocator allocator) {
        Faults faults = new Faults(NodeLog.silent(), Clock.SYSTEM, new Shutdown(), () -> { });
        return new Spools(folder, MemoryBudget.unlimited(), () -> allocator, faults, Clock.SYSTEM, NodeLog.silent());
    }
}
