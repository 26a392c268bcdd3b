package io.granary.tools.granary;

import io.granary.tools.files.FileReport;
import io.granary.tools.files.RdbCheck;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code granary check-rdb}: checks whether a node can load an RDB file. */
@Command(name = "check-rdb", description = "Checks an RDB file for corruption and summarizes its contents.",
        mixinStandardHelpOptions = true)
final class CheckRdbCommand implements Callable<Integer> {

    @Parameters(paramLabel = "FILE", description = "the file, for example dump.rdb")
    private Path file = Path.of("");

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException {
        FileReport report = RdbCheck.of(file);
        FileReports.print(output.screen(spec), List.of(report));
        return report.good() ? ExitCode.OK : ExitCode.FAILED;
    }
}
