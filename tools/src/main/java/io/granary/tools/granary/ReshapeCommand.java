package io.granary.tools.granary;

import io.granary.tools.shape.Shape;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code granary reshape}: brings a cluster to a stated shape. */
@Command(name = "reshape",
        description = {
            "Scales a cluster to the given members, shards and replicas.",
            "It adds the listed nodes, assigns replicas and voters, balances the slots, and removes all members that are not listed. "
                    + "It shows its plan and asks for confirmation. It changes nothing if a node is down, the data would not fit, or "
                    + "automatic failover would be lost. Repeat the command to resume after an interruption."})
final class ReshapeCommand implements Callable<Integer> {

    @Parameters(arity = "1..*", paramLabel = "MEMBER", description = "every node of the resulting cluster, as HOST:PORT")
    private List<String> members = List.of();

    @Mixin
    private ShapeOptions shape = new ShapeOptions();

    @Option(names = "--dry-run", description = "only show the plan")
    private boolean dryRun;

    @Mixin
    private MoveOptions moving = new MoveOptions();

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    @Override
    public Integer call() throws IOException {
        Usage.require(options.spec(), !options.nodeGiven(), "list all members as HOST:PORT, without -h, -p or -u");
        ReshapeRun run = new ReshapeRun(options, moving.style(), dryRun ? ReshapeRun.Mode.PLAN : ReshapeRun.Mode.ASK);
        Shape wanted = shape.shape(options.spec());
        options.screen().print(run.run(options.nodes(members), wanted));
        return ExitCode.OK;
    }
}
