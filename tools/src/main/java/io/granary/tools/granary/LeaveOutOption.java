package io.granary.tools.granary;

import io.granary.tools.loader.SideState;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** The option with which an operator gives up side state that cannot move. */
final class LeaveOutOption {

    @Option(names = "--leave-out", paramLabel = "NAME", split = ",",
            description = "proceed although the keys lose this state, as named by the preflight check: rules, indexes, settings, "
                    + "functions, bless or limit")
    private List<String> names = List.of();

    Set<SideState> states(CommandSpec spec) {
        for (String name : names) {
            Usage.require(spec, !SideState.among(List.of(name)).isEmpty(),
                    "--leave-out takes rules, indexes, settings, functions, bless and limit, but not " + name);
        }
        return SideState.among(names);
    }
}
