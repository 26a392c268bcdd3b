package io.granary.tools.granary;

import io.granary.slots.keyspace.StandaloneDatabases;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

/** Rejects arguments that can be parsed but make no sense. The exit code is then 2. */
final class Usage {

    private Usage() {}

    static void require(CommandSpec spec, boolean sensible, String rule) {
        if (!sensible) {
            throw new ParameterException(spec.commandLine(), rule);
        }
    }

    /** Requires the number of a standalone server, or 0 for none. */
    static void requireStandaloneServer(CommandSpec spec, int server) {
        require(spec, server >= 0 && server <= StandaloneDatabases.SERVERS,
                "--standalone-server must be in 1.." + StandaloneDatabases.SERVERS);
    }
}
