package io.granary.modules;

import io.granary.slots.command.CommandTable;
import io.granary.slots.transcript.InProcess;

/** Servers in the process of a test that know all commands on data, and all types. */
public final class WithModules {

    public static final InProcess.Tables TABLES = new InProcess.Tables(new CommandTable<>(DataCommands.FAMILIES), DataTypes.KINDS);

    private WithModules() {}

    /** A server with 16 databases, or in cluster mode with one, that owns every slot. */
    public static InProcess server(boolean clustered, long nowMs) {
        return new InProcess(TABLES, clustered, nowMs);
    }
}
