package io.granary.tools.backup;

import io.granary.node.shared.SavedState;
import io.granary.persistence.rdb.RdbException;
import io.granary.persistence.rdb.RdbReader;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Access;
import io.granary.tools.cluster.Demand;
import io.granary.tools.cluster.MemoryCheck;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.StopSign;
import io.granary.tools.cluster.Survey;
import io.granary.tools.cluster.Together;
import io.granary.tools.loader.Refusals;
import io.granary.tools.loader.SideState;
import io.granary.tools.loader.SideStateCheck;
import io.granary.tools.loader.TargetNodes;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Writes RDBs into a cluster. Each key goes to the owner of its slot, even if the slots were distributed differently at the
 * time of the backup.
 */
public final class Restoration implements AutoCloseable {

    /** The owner of each slot. */
    private final NodeReport[] owners = new NodeReport[Slot.COUNT];
    private final Survey survey;
    private final Access access;
    private final KeyChoice choice;
    private final PresentKeys present;
    private final MemoryCheck memory;
    private final Set<Integer> standaloneServers = new ConcurrentSkipListSet<>();
    private final AtomicLong keys = new AtomicLong();
    private final AtomicLong expired = new AtomicLong();
    private final LibraryLoader libraries;
    private final CompressionRestoration compression;
    private final Map<Path, Long> read = new ConcurrentHashMap<>();
    private final Refusals refusals = new Refusals();
    private final Set<String> warnings = new ConcurrentSkipListSet<>();
    private final Set<SideState> lost = new ConcurrentSkipListSet<>();
    /** The names of the files that {@link #prepare} has read, so that they need no reading of their own. */
    private final Map<Path, RepeatedNames> prepared = new ConcurrentHashMap<>();
    private final StopSign stop = new StopSign();
    private volatile Set<SideState> leftOut = Set.of();
    private volatile long bytesInAll;

    /**
     * @param present what becomes of keys that the cluster has already
     */
    public Restoration(Survey survey, Access access, KeyChoice choice, PresentKeys present, MemoryCheck memory) {
        this.survey = survey;
        this.memory = memory;
        this.access = access;
        this.choice = choice;
        this.present = present;
        this.compression = new CompressionRestoration(survey, access, memory);
        this.libraries = new LibraryLoader(survey.primaries(), access, present, this::libraryRefused);
        survey.primaries().forEach(primary -> primary.slots().forEach(slot -> owners[slot] = primary));
    }

    /**
     * Reads all files, and requires that the side state of the chosen keys can follow them, and that they fit into the memory of their
     * owners. Then sets up their compression.
     *
     * @param shared the settings and indexes that the cluster gets after the keys
     * @param leftOut as for a {@link SideStateCheck}
     * @param warning as for {@link SideStateCheck#require}
     */
    public void prepare(List<Backup.Part> parts, SavedState shared, Set<SideState> leftOut, Consumer<String> warning) throws IOException {
        this.leftOut = leftOut;
        memory.expectGroups(shared.settings().getOrDefault("memory-group", ""));
        compression.plan(shared, present == PresentKeys.REPLACED);
        Demand demand = memory.newDemand();
        KeyCensus census = new KeyCensus(owners, demand, memory.anyCompresses());
        try (TargetNodes nodes = new TargetNodes(survey, access)) {
            SideStateCheck check = new SideStateCheck(nodes, leftOut);
            for (Backup.Part part : parts) {
                inspect(part, check, census);
            }
            if (!shared.indexes().isEmpty() && check.indexes(choice.standaloneServer()) == null) {
                check.found(SideState.INDEXES, "the backup has search indexes, and the cluster does not answer FT._LIST");
            }
            check.require(warning);
        }
        if (memory.applies()) {
            memory.requireRoom(demand, census.certainShare(),
                    () -> Math.min(census.compressedShare(), census.certainShare() * CompressionRestoration.certainShare(parts)),
                    present != PresentKeys.REFUSED);
        }
        // a dictionary also contains pieces of the keys that are not chosen
        compression.run(choice.includesSharedState() ? parts : List.of());
    }

    private void inspect(Backup.Part part, SideStateCheck check, KeyCensus census) throws IOException {
        RepeatedNames names = new RepeatedNames();
        // a file may be listed twice
        try (RepeatedNames _ = prepared.put(part.file(), names)) {
            KeyChoice chosen = choice.within(part.slots());
            census.choose(chosen);
            MissingRules missing = new MissingRules(pass(part.file()));
            pass(part.file()).run(new FileSideState(chosen, check, missing, memory.applies() ? List.of(names, census) : List.of(names)));
            String rule = missing.example();
            if (rule != null) {
                check.example(SideState.RULES, "the destinations of compaction rules are neither chosen nor in the cluster, such as that "
                        + "of " + rule + ". Widen --match or --ranges, or restore the destinations first");
            }
        }
    }

    /**
     * Reads all files at once, unless a node {@linkplain MemoryCheck#needsOneWriter needs one writer}. If keys were moving one by one, the
     * parts of their targets come first: a key may be in both files, and then the one of the slot's owner counts.
     */
    public void run(List<Backup.Part> parts) throws IOException {
        measure(parts.stream().map(Backup.Part::file).toList());
        SlotSet twice = SlotSet.EMPTY;
        List<Together.Task> first = new ArrayList<>();
        List<Together.Task> second = new ArrayList<>();
        for (Backup.Part part : parts) {
            if (part.arriving()) {
                twice = twice.plus(part.slots());
                first.add(() -> read(part.file(), choice.within(part.slots()), present));
            }
        }
        for (Backup.Part part : parts) {
            SlotSet again = part.slots().and(twice);
            if (!part.arriving()) {
                second.add(() -> read(part.file(), choice.within(part.slots().minus(again)), present));
                if (!again.isEmpty()) {
                    second.add(() -> read(part.file(), choice.within(again), PresentKeys.REPLACED));
                }
            }
        }
        runAll(first);
        runAll(second);
    }

    private void runAll(List<Together.Task> tasks) throws IOException {
        if (survey.primaries().stream().noneMatch(primary -> memory.needsOneWriter(primary.address()))) {
            Together.run(tasks, stop);
            return;
        }
        for (Together.Task task : tasks) {
            task.run();
        }
    }

    /** Reads files of which it is not known how they belong together. They are read in this order: a key may be in several of them. */
    public void runInOrder(List<Path> files) throws IOException {
        measure(files);
        for (Path file : files) {
            read(file, choice, present);
        }
    }

    private void measure(List<Path> files) throws IOException {
        long bytes = 0;
        for (Path file : files) {
            bytes += Files.size(file);
        }
        bytesInAll = bytes;
    }

    private interface Reading {
        void with(RdbReader reader) throws IOException;
    }

    private static MissingRules.Pass pass(Path file) {
        return visitor -> read(file, reader -> reader.read(visitor));
    }

    private static void read(Path file, Reading reading) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ);
                RdbReader reader = new RdbReader(channel, channel.size(), true, Integer.MAX_VALUE)) {
            reading.with(reader.streamsInParts());
        } catch (RdbException refused) {
            throw new IOException(file.getFileName() + ": " + refused.getMessage(), refused);
        }
    }

    private void read(Path file, KeyChoice chosen, PresentKeys others) throws IOException {
        RepeatedNames known = prepared.remove(file);
        try (RepeatedNames names = known == null ? new RepeatedNames() : known) {
            if (known == null) {
                pass(file).run(names);
            }
            send(file, chosen, names, others);
            String warning = names.warning();
            if (warning != null) {
                warnings.add(file.getFileName() + ": " + warning);
            }
        }
    }

    private void send(Path file, KeyChoice chosen, RepeatedNames names, PresentKeys others) throws IOException {
        MissingRules missing = new MissingRules(pass(file));
        read(file, reader -> {
            try (KeySender sender = new KeySender(new TargetNodes(survey, access), chosen, names, libraries, others, refusals,
                    leftOut.contains(SideState.RULES) ? null : missing, memory, stop, sent -> written(file, reader, sent))) {
                reader.read(sender);
                sender.finish(pass(file));
                expired.addAndGet(sender.expired());
                lost.addAll(sender.lost());
                standaloneServers.addAll(sender.standaloneServers());
            } catch (KeySender.GivenUp _) {
                // the task that has failed throws the reason
            }
        });
        String rule = missing.example();
        if (rule != null) {
            lost.add(SideState.RULES);
            warnings.add("the cluster lacks compaction rules of " + file.getFileName() + ", such as " + rule
                    + ", because their keys were changed or refused. Restore both keys with --replace and --match");
        }
    }

    private void libraryRefused(String reason) throws IOException {
        if (!leftOut.contains(SideState.FUNCTIONS)) {
            throw new IOException(reason + ". To restore the keys without it, add --leave-out " + SideState.FUNCTIONS.text());
        }
        warnings.add("left out: " + reason);
    }

    private void written(Path file, RdbReader reader, long someKeys) {
        keys.addAndGet(someKeys);
        read.put(file, reader.sourcePosition());
    }

    /** How much of the files is done, from 0 to 1. */
    public double share() {
        long done = read.values().stream().mapToLong(Long::longValue).sum();
        return bytesInAll == 0 ? 0 : Math.min(1, (double) done / bytesInAll);
    }

    /** Keys written so far. */
    public long keys() {
        return keys.get();
    }

    /** Keys that expired between backup and restoration. */
    public long expired() {
        return expired.get();
    }

    /** The keys that the cluster has refused. */
    public Refusals refusals() {
        return refusals;
    }

    /** What else the cluster has not taken as it is in the files: texts for people. */
    public List<String> losses() {
        return Stream.concat(refusals.losses().stream(), warnings.stream()).toList();
    }

    /** A text for each standalone server that has got keys, but has no port for its clients. */
    public List<String> closedServers() {
        return standaloneServers.stream().flatMap(server -> ClosedServer.in(survey, server).stream()).toList();
    }

    /** Libraries of functions that were loaded. */
    public int libraries() {
        return libraries.count();
    }

    /** The side state that some keys have lost. */
    public Set<SideState> lost() {
        return lost;
    }

    @Override
    public void close() {
        prepared.values().forEach(RepeatedNames::close);
        prepared.clear();
    }
}
