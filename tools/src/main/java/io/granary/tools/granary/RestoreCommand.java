package io.granary.tools.granary;

import com.google.common.collect.ImmutableMap;
import io.granary.node.shared.SavedState;
import io.granary.slots.SlotSet;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.tools.backup.Arrival;
import io.granary.tools.backup.Backup;
import io.granary.tools.backup.KeyChoice;
import io.granary.tools.backup.KeyExistsException;
import io.granary.tools.backup.PresentKeys;
import io.granary.tools.backup.Restoration;
import io.granary.tools.backup.RestoreMark;
import io.granary.tools.backup.SharedRestoration;
import io.granary.tools.cluster.MemoryCheck;
import io.granary.tools.cluster.StandaloneReport;
import io.granary.tools.cluster.Survey;
import io.granary.tools.continuous.ContinuousBackup;
import io.granary.tools.continuous.PointInTime;
import io.granary.tools.granary.ProgressLine.Amount;
import io.granary.tools.granary.ProgressLine.Work;
import io.granary.tools.loader.SideState;
import io.granary.tools.move.Leftovers;
import io.granary.tools.move.Measure;
import io.granary.tools.move.MoveStyle;
import io.granary.tools.move.SlotCensus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code granary restore}: writes the keys of a backup into a cluster, which may have another number of nodes. */
@Command(name = "restore",
            description = "Restores a backup or RDB files into a Granary, Redis or Valkey cluster of any topology.")
final class RestoreCommand implements Callable<Integer> {

    /** Writes the files of a backup. */
    private interface Writing {
        void run(Restoration restoration) throws IOException;
    }

    /**
     * What is restored.
     *
     * @param folder where an interruption is noted
     * @param task describes it; only the same task can continue after an interruption
     */
    private record Source(Path folder, String task, List<Backup.Part> parts, SavedState shared, Writing writing) {}

    @Parameters(arity = "1..*", paramLabel = "[HOST:PORT] DIR",
            description = {ClusterOptions.ANY_NODE, "followed by the backup directory, or RDB files from any server"})
    private List<String> words = List.of();

    @Option(names = "--replace",
            description = "allow a non-empty cluster, and overwrite keys with the same name")
    private boolean replace;

    @Option(names = "--ranges", paramLabel = "RANGES", description = "only restore keys of these slots, for example 0-100,200")
    private SlotSet slots = SlotSet.ALL;

    @Option(names = "--at", paramLabel = "TIME", converter = SecondInTime.class,
            description = "the point in time to restore from a continuous backup, for example '2026-12-20 22:15:03'")
    private @Nullable Instant time;

    @Option(names = "--match", paramLabel = "PATTERN", parameterConsumer = AnyText.class,
            description = "only restore keys that match this pattern, for example 'user:*'")
    private String pattern = "*";

    @Mixin
    private PrefixedCopies copies = new PrefixedCopies();

    @Option(names = "--standalone-server", paramLabel = "N",
            description = "restore into the Nth standalone server, for example from a redis-server with multiple databases; 1 is the "
                    + "server on the first standalone-port")
    private int standaloneServer;

    @Mixin
    private LeaveOutOption leaveOut = new LeaveOutOption();

    @Mixin
    private MemoryOption limits = new MemoryOption();

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    @Override
    public Integer call() throws IOException {
        Words given = Words.of(words);
        List<Path> paths = given.rest().stream().map(Path::of).toList();
        Usage.require(options.spec(), !paths.isEmpty(), "missing: the backup directory");
        Path folder = paths.getFirst();
        copies.validate(options.spec());
        Usage.requireStandaloneServer(options.spec(), standaloneServer);
        boolean continuous = ContinuousBackup.isIn(folder);
        Usage.require(options.spec(), time == null || continuous, "--at needs a directory written by granary backup --continuous");
        Usage.require(options.spec(), time != null || !continuous, "missing: --at, the second to restore from this continuous backup");
        Seeds cluster = options.seeds(given.cluster());
        if (paths.size() > 1 || Files.isRegularFile(folder)) {
            return restore(cluster, files(paths));
        }
        if (!continuous) {
            List<Backup.Part> parts = new Backup(folder).parts();
            return restore(cluster, new Source(
                    folder, task(), parts, new Backup(folder).shared(), restoration -> restoration.run(parts)));
        }
        // early, because the calculation of a second takes some time
        Survey survey = new PlanVerb(options, MoveStyle.USUAL).soundCluster(cluster, true);
        RestoreMark mark = new RestoreMark(folder, task(), survey);
        if (!mark.isSet()) {
            requireEmpty(survey, mark);
        }
        try (PointInTime point = PointInTime.of(folder, Objects.requireNonNull(time))) {
            point.sharedDamage().forEach(damage -> options.screen().warn(damage + "; an older state takes its place"));
            options.screen().say("Calculating the data of " + time + (point.lateMs() <= 0 ? ""
                    : "; the data of a primary may be up to " + point.lateMs() + " ms younger"));
            List<Backup.Part> parts = point.parts();
            return restore(cluster, new Source(
                    folder, task(), parts, point.shared(), restoration -> restoration.run(parts)));
        }
    }

    /** Files without the list of nodes that a backup has, such as those of a server without cluster mode. */
    private Source files(List<Path> paths) throws IOException {
        StringBuilder task = new StringBuilder("files ");
        List<Backup.Part> parts = new ArrayList<>();
        for (Path file : paths) {
            Usage.require(options.spec(), !Files.isDirectory(file), file + " is a directory; specify either one directory or RDB files");
            parts.add(Backup.Part.checked(file, SlotSet.ALL, false));
            // a running server replaces its dump.rdb, and the new one must not continue the restoration of the old one
            task.append(file).append(" of ").append(Files.getLastModifiedTime(file)).append(' ');
        }
        Path folder = Objects.requireNonNullElse(paths.getFirst().toAbsolutePath().getParent(), Path.of("."));
        return new Source(folder, task + task(), parts, SavedState.EMPTY, restoration -> {
            try {
                restoration.runInOrder(paths);
            } catch (KeyExistsException refused) {
                throw paths.size() == 1 ? refused : new KeyExistsException(refused.getMessage()
                        + ". If several files have the key, --replace takes that of the last one");
            }
        });
    }

    private String task() {
        return "at " + time + " slots " + slots + " match " + pattern + " prefix " + copies.prefix()
                + (standaloneServer == 0 ? "" : " standalone server " + standaloneServer);
    }

    private int restore(Seeds cluster, Source source) throws IOException {
        Set<SideState> leftOut = leaveOut.states(options.spec());
        PlanVerb verb = new PlanVerb(options, MoveStyle.USUAL);
        Survey survey = verb.soundCluster(cluster, true);
        RestoreMark mark = new RestoreMark(source.folder(), source.task(), survey);
        boolean continues = !replace && mark.isSet();
        if (continues) {
            options.screen().say("Continuing an interrupted restoration: keys that are there already stay as they are");
        } else {
            requireEmpty(survey, mark);
        }
        copies.requireOutsideOfIndexes(survey, options.access());
        PresentKeys present = replace ? PresentKeys.REPLACED : continues ? PresentKeys.KEPT : PresentKeys.REFUSED;
        Leftovers leftovers = verb.leftovers(survey);
        verb.show(leftovers);
        KeyChoice choice = KeyChoice.of(slots, pattern, copies.prefix(), copies.areSearchable()).into(standaloneServer - 1);
        Survey settled = verb.settle(survey, leftovers);
        SavedState shared = choice.includesSharedState() ? source.shared() : SavedState.EMPTY;
        MemoryCheck memory = limits.check(settled, options);
        Restoration restoration = new Restoration(settled, options.patientAccess(), choice, present, memory);
        try (restoration) {
            restoration.prepare(source.parts(), shared, leftOut, options.screen()::warn);
            mark.set();
            try (ProgressLine _ = new ProgressLine(options.screen(),
                    () -> new Work(restoration.share(), Amount.keys(restoration.keys())), "the same command continues")) {
                source.writing().run(restoration);
            }
        } catch (KeyExistsException refused) {
            mark.remove();
            throw refused;
        }
        SharedRestoration others = new SharedRestoration(shared, replace, choice.standaloneServer());
        Arrival arrival = new Arrival(options.access(), options.deadline());
        others.run(settled, options.patientAccess(), arrival);
        arrival.awaitKeys(settled).forEach(options.screen()::warn);
        // also after refusals: later, the cluster may have other data, which must not pass for the beginning of this restoration
        mark.remove();
        tell(restoration, others, source.parts().size());
        boolean kept = limits.tellEvictions(memory, options.screen());
        List<String> closed = restoration.closedServers();
        closed.forEach(problem -> options.screen().warn("granary: " + problem));
        if (restoration.refusals().values() > 0) {
            throw new IOException(Table.counted(restoration.refusals().values(), "key is", "keys are") + " not in the cluster: "
                    + String.join("; ", restoration.refusals().named())
                    + ". When the cluster can take them, --replace with --match restores them alone");
        }
        boolean whole = leftOut.containsAll(restoration.lost()) && (!others.lacksIndexes() || leftOut.contains(SideState.INDEXES));
        return kept && whole && closed.isEmpty() ? ExitCode.OK : ExitCode.FAILED;
    }

    private void requireEmpty(Survey survey, RestoreMark mark) throws IOException {
        if (replace || !copies.prefix().isEmpty()) {
            return;
        }
        long present = standaloneServer > 0 ? keysOfServer(survey, standaloneServer - 1) : keysOfCluster(survey);
        if (present > 0) {
            throw new IOException("the cluster has " + Table.counted(present, "key", "keys")
                    + (standaloneServer > 0 ? " in this server" : " in these slots")
                    + "; --replace writes those of the backup over them"
                    + mark.damage().map(damage -> ". They may be those of an interrupted restoration: " + damage).orElse(""));
        }
    }

    /** Leaves out the slots of standalone servers with keys, because a node counts these keys together with the others of the slot. */
    private long keysOfCluster(Survey survey) throws IOException {
        SlotSet counted = slots;
        for (int server = 0; server < StandaloneDatabases.SERVERS; server++) {
            if (keysOfServer(survey, server) > 0) {
                counted = counted.minus(SlotSet.of(StandaloneDatabases.slotOfServer(server)));
            }
        }
        return new SlotCensus(options.access(), options.screen()::warn).take(survey.primaries(), Measure.KEYS).sum(counted);
    }

    /** @param server counted from 0 */
    private static long keysOfServer(Survey survey, int server) {
        return survey.primaries().stream().map(node -> StandaloneReport.of(node.info()))
                .filter(servers -> servers.size() > server).map(servers -> servers.get(server))
                .filter(StandaloneReport::served).mapToLong(StandaloneReport::keys).sum();
    }

    private void tell(Restoration restoration, SharedRestoration shared, int files) {
        Screen screen = options.screen();
        screen.say(screen.good("Restored") + " " + Table.counted(restoration.keys(), "key", "keys")
                + (restoration.libraries() > 0
                        ? " and " + Table.counted(restoration.libraries(), "library", "libraries") + " of functions" : "") + " from "
                + Table.counted(files, "file", "files")
                + (restoration.expired() > 0
                        ? "; " + Table.grouped(restoration.expired()) + " had expired since" : ""));
        restoration.losses().forEach(screen::warn);
        tell(shared);
        screen.print(ImmutableMap.of(
                "keys", restoration.keys(),
                "expired", restoration.expired(),
                "refused", restoration.refusals().values(),
                "libraries", restoration.libraries(),
                "files", files,
                "shared", shared.restored(),
                "kept", Stream.concat(shared.present().stream(), shared.logins().stream()).toList()));
    }

    private void tell(SharedRestoration shared) {
        Screen screen = options.screen();
        if (!shared.restored().isEmpty()) {
            screen.say("Restored on all nodes: " + String.join(", ", shared.restored()));
        }
        if (!shared.present().isEmpty()) {
            screen.say("The cluster keeps its own: " + String.join(", ", shared.present()) + "; --replace restores those of the backup");
        }
        if (!shared.logins().isEmpty()) {
            screen.say("The cluster keeps these users and roles, because its nodes or this command log in with them: "
                    + String.join(", ", shared.logins()));
        }
        shared.problems().forEach(screen::warn);
    }
}
