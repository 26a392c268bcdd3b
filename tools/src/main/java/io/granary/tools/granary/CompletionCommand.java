package io.granary.tools.granary;

import java.util.concurrent.Callable;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code granary completion}: prints a script that makes the shell complete commands and options. */
@Command(name = "completion",
        description = {
            "Prints a shell completion script for subcommands and options.",
            "To enable it in the current bash session: source <(granary completion bash)"})
final class CompletionCommand implements Callable<Integer> {

    /** The supported shells. Zsh reads the script for bash, which contains what zsh needs. */
    enum Shell { bash, zsh }

    @Parameters(paramLabel = "SHELL", description = "${COMPLETION-CANDIDATES}")
    private Shell shell;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() {
        CommandLine whole = spec.root().commandLine();
        spec.commandLine().getOut().print(AutoComplete.bash(whole.getCommandName(), whole));
        spec.commandLine().getOut().flush();
        return ExitCode.OK;
    }
}
