package io.granary.tools.granary;

import com.google.common.collect.ImmutableMap;
import io.granary.node.problem.ProblemCode;
import io.granary.node.shared.SavedState;
import io.granary.node.system.Clock;
import io.granary.tools.backup.Backup;
import io.granary.tools.backup.BackupNote;
import io.granary.tools.backup.OldBackups;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.NodeProblem;
import io.granary.tools.cluster.ServerReport;
import io.granary.tools.cluster.StopSign;
import io.granary.tools.cluster.Survey;
import io.granary.tools.continuous.ContinuousBackup;
import io.granary.tools.move.MoveStyle;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code granary backup}: saves the data of all primaries in a folder, once or continuously. */
@Command(name = "backup", description = "Backs up all primaries and the cluster topology to a directory.")
final class BackupCommand implements Callable<Integer> {

    @Parameters(arity = "1..2", paramLabel = "[HOST:PORT] DIR",
            description = {ClusterOptions.ANY_SERVER, "followed by a directory that holds no other backup; it is created if necessary"})
    private List<String> words = List.of();

    @Option(names = "--continuous",
            description = "keep recording changes until stopped, for point-in-time recovery")
    private boolean continuous;

    @Option(names = "--keep", paramLabel = "TIME", converter = KeptTime.class,
            description = "retention period, such as 7d, 12h or 30m (default: keep everything). Without --continuous, this deletes "
                    + "older backups of the cluster in directories next to DIR")
    private @Nullable Duration keep;

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    @Override
    public Integer call() throws IOException {
        Words given = Words.of(words);
        Path folder = Path.of(given.only(options.spec(), "the backup directory"));
        if (continuous) {
            return record(folder, options.cluster(given.cluster()));
        }
        Backup backup = new Backup(folder);
        backup.requireNoOther();
        Survey seen = options.withServers(given.cluster());
        Survey survey = seen.isCluster()
                ? new PlanVerb(options, MoveStyle.USUAL).soundCluster(options.seeds(given.cluster()), true) : seen;
        PlanVerb.requireSound(survey);
        Screen screen = options.screen();
        long begunSeconds = System.currentTimeMillis() / 1000;
        BackupWork work = new BackupWork(backup, survey, options.access());
        Queue<String> files = new ConcurrentLinkedQueue<>();
        Backup.Taken taken;
        try (ProgressLine _ = new ProgressLine(screen, work, "the same command takes the backup again")) {
            taken = backup.take(survey, options.patientAccess(), each -> {
                work.finished(each.primary());
                files.add(each.primary().address() + ": " + Table.grouped(each.bytes()) + " bytes in " + each.file().getFileName());
            }, screen::warn);
        }
        files.forEach(screen::say);
        screen.say(screen.good("Backup") + " of " + Table.counted(taken.files().size(), "primary", "primaries") + " in " + folder);
        if (survey.isCluster() || survey.answering().stream().allMatch(ServerReport::isOwnPort)) {
            BackupNote.write(survey.answeringAddresses(), options.access(), begunSeconds);
        }
        double spreadMs = Math.ceil(taken.spreadNanos() / 1e5) / 10;
        screen.say("The snapshots began within " + spreadMs + " ms");
        SavedState shared = taken.shared().state();
        if (shared != null) {
            screen.say("With " + Table.counted(shared.users().size(), "shared user", "shared users") + " and "
                    + Table.counted(shared.settings().size(), "shared setting", "shared settings"));
        }
        if (taken.shared().problem() != null) {
            screen.warn("The shared users and settings are not in the backup: " + taken.shared().problem());
        }
        taken.files().forEach(file -> warnOfDamage(file.primary().address(), screen));
        List<Path> removed = keep == null ? List.of() : new OldBackups(folder).remove(keep);
        removed.forEach(old -> screen.say("Removed the old backup " + old));
        screen.print(ImmutableMap.of(
                "folder", folder.toString(),
                "files", taken.files().stream().map(BackupCommand::facts).toList(),
                "spreadMs", spreadMs,
                "users", shared == null ? 0 : shared.users().size(),
                "settings", shared == null ? 0 : shared.settings().size(),
                "removed", removed.stream().map(Path::toString).toList()));
        return ExitCode.OK;
    }

    /** A snapshot leaves out damaged values, and its node knows them afterwards. */
    private void warnOfDamage(Address primary, Screen screen) {
        try (Connection node = Connection.open(primary, options.access())) {
            NodeProblem.parseAll(node.call("PROBLEMS")).stream().filter(problem -> problem.is(ProblemCode.DAMAGED_VALUE))
                    .forEach(problem -> screen.warn(primary + " " + problem.cause()));
        } catch (IOException _) {
            // Other servers lack this command. The file names such keys, too.
        }
    }

    /** Runs until the process is stopped. */
    private int record(Path folder, Survey survey) throws IOException {
        Screen screen = options.screen();
        List<Address> nodes = survey.answeringAddresses();
        screen.say("Continuous backup in " + folder + "; stop it with Ctrl-C, and continue it with the same command");
        screen.print(Map.of("folder", folder.toString()));
        new ContinuousBackup(folder, nodes, options.patientAccess(), keep, screen.json() ? screen::warn : screen::say, Clock.SYSTEM)
                .run(new StopSign());
        return ExitCode.OK;
    }

    private static Map<String, Object> facts(Backup.Saved saved) {
        return ImmutableMap.of("address", saved.primary().address().toString(), "id", saved.primary().id(),
                "file", saved.file().getFileName().toString(), "bytes", saved.bytes());
    }
}
