package io.granary.tools.granary;

import com.google.common.collect.ImmutableMap;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.LocalCluster;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code granary down}: stops all nodes of the data folder. */
@Command(name = "down", description = "Stops the local cluster. `granary up` starts it again.")
final class DownCommand implements Callable<Integer> {

    @Option(names = "--wipe", description = "also delete the nodes' data")
    private boolean wipe;

    @Option(names = "--timeout", defaultValue = "30", paramLabel = "SECONDS",
            description = "how long to wait (default: ${DEFAULT-VALUE})")
    private int timeoutSeconds;

    @Mixin
    private OutputOptions output;

    @Mixin
    @SuppressWarnings("unused") // this command asks nothing
    private Consent consent;

    @Mixin
    private DataFolder data;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws IOException {
        Usage.require(spec, timeoutSeconds >= 0, "--timeout must not be negative");
        LocalCluster cluster = LocalCluster.existing(data.path());
        int stopped = cluster.stop(Deadline.inSeconds(timeoutSeconds));
        if (wipe) {
            cluster.wipe();
        }
        Screen screen = output.screen(spec);
        screen.say((stopped == 0 ? "No node ran" : Table.counted(stopped, "node", "nodes") + " stopped")
                + (wipe ? ", data removed" : ""));
        screen.print(ImmutableMap.of("stopped", stopped, "wiped", wipe));
        return ExitCode.OK;
    }
}
