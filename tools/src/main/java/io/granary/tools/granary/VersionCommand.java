package io.granary.tools.granary;

import com.google.common.collect.ImmutableMap;
import io.granary.node.system.Build;
import io.granary.node.system.Version;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code granary version}: the version of this tool. */
@Command(name = "version", description = "Prints the version of this tool. `granary info` shows the versions of the nodes.")
final class VersionCommand implements Callable<Integer> {

    static final String TEXT = "granary " + Version.GRANARY + " (commit " + Build.COMMIT + ")";

    @Mixin
    @SuppressWarnings("NullAway.Init")
    private OutputOptions output;

    @Spec
    @SuppressWarnings("NullAway.Init")
    private CommandSpec spec;

    @Override
    public Integer call() {
        Screen screen = output.screen(spec);
        screen.say(TEXT);
        screen.print(ImmutableMap.of("version", Version.GRANARY, "commit", Build.COMMIT));
        return ExitCode.OK;
    }
}
