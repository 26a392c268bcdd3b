package io.granary.tools.granary;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** The option of every verb that prints results: as text for people, or as JSON for programs. */
final class OutputOptions {

    @Option(names = "--json", description = "print machine-readable JSON")
    private boolean json;

    Screen screen(CommandSpec verb) {
        return new Screen(verb.commandLine(), json);
    }
}
