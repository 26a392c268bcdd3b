package io.granary.tools.granary;

import io.granary.tools.files.AofCheck;
import io.granary.tools.files.FileReport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code granary check-aof}: checks whether a node can load an append-only file, and if not, how much of it is valid. */
@Command(name = "check-aof",
        description = "Checks an append-only file (AOF) for corruption. The node must be stopped.",
        mixinStandardHelpOptions = true)
final class CheckAofCommand implements Callable<Integer> {

    @Parameters(paramLabel = "DIR", description = "the AOF directory, for example appendonlydir, or the manifest in it")
    private Path folder = Path.of("");

    @Option(names = "--fix",
            description = "truncate the last file after its last valid command, or remove it from the manifest if it is missing")
    private boolean fix;

    @Mixin
    private Consent consent = new Consent();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException {
        Screen screen = output.screen(spec);
        AofCheck check = new AofCheck(folder);
        List<FileReport> reports = check.run();
        if (fix && !reports.stream().allMatch(FileReport::good)) {
            cut(check, reports, screen);
            reports = check.run();
        }
        FileReports.print(screen, reports);
        return reports.stream().allMatch(FileReport::good) ? ExitCode.OK : ExitCode.FAILED;
    }

    private void cut(AofCheck check, List<FileReport> reports, Screen screen) throws IOException {
        FileReport last = reports.getLast();
        if (last.good() || reports.subList(0, reports.size() - 1).stream().anyMatch(each -> !each.good())) {
            throw new IOException("only the last file can be cut: what follows on damage in an earlier one would be lost as well");
        }
        if (check.misses(last)) {
            consent.require(screen, last.name() + " does not exist. Start without the changes that it may have contained?");
            check.forget(last);
        } else if (check.lacksSnapshot(last)) {
            throw new IOException("the compressed snapshot in " + last.name() + " is corrupt, and cannot be cut. Restore a backup");
        } else if (last.goodBytes() < last.bytes()) {
            consent.require(screen, "Cut " + last.name() + " from " + last.bytes() + " to " + last.goodBytes() + " bytes?");
            check.cut(last);
        }
    }
}
