package io.granary.tools.granary;

import io.granary.tools.move.MoveStyle;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options of commands that move slots: how the keys are sent. */
final class MoveOptions {

    @Option(names = "--classic", description = "migrate key by key, even if the nodes support atomic slot migration")
    private boolean classic;

    @Option(names = {"--pipeline", "--cluster-pipeline"}, defaultValue = "10", paramLabel = "KEYS",
            description = "keys per MIGRATE in a key-by-key migration (default: ${DEFAULT-VALUE})")
    private int pipeline;

    @Option(names = {"--migrate-timeout", "--cluster-timeout"}, defaultValue = "60000", paramLabel = "MS",
            description = "the MIGRATE timeout in a key-by-key migration (default: ${DEFAULT-VALUE})")
    private int timeoutMs;

    @Option(names = {"--replace", "--cluster-replace"},
            description = "overwrite existing keys on the target in a key-by-key migration")
    private boolean replace;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    MoveStyle style() {
        Usage.require(spec, pipeline >= 1 && pipeline <= 10_000, "--pipeline must be in 1..10000");
        Usage.require(spec, timeoutMs >= 1 && timeoutMs <= 1_000_000_000, "--migrate-timeout must be in 1..1000000000");
        return new MoveStyle(classic, pipeline, timeoutMs, replace);
    }
}
