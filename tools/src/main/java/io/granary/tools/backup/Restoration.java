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
import java.util.stream.Stream;

/**
 * Writes RDBs into a cluster. Each key goes to the owner of its slot, even if the slots were distributed differently at the
 * time of the backup.
 */
public final class Restoration {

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
    private final StopSign stop = new StopSign();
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
        this.libraries = new LibraryLoader(survey.primaries(), access, present);
        survey.primaries().forEach(primary -> primary.slots().forEach(slot -> owners[slot] = primary));
    }

    /**
     * Requires that the chosen keys fit into the memory of their owners, and then sets up their compression. If an owner has a limit, this
     * method reads all files.
     *
     * @param shared the settings that the cluster gets after the keys
     */
    public void prepare(List<Backup.Part> parts, SavedState shared) throws IOException {
        memory.expectGroups(shared.settings().getOrDefault("memory-group", ""));
        compression.plan(shared, present == PresentKeys.REPLACED);
        if (memory.applies()) {
            Demand demand = memory.newDemand();
            KeyCensus census = new KeyCensus(owners, demand, memory.anyCompresses());
            for (Backup.Part part : parts) {
                read(part.file(), reader -> census.add(reader, choice.within(part.slots())));
            }
            memory.requireRoom(demand, census.certainShare(),
                    () -> Math.min(census.compressedShare(), census.certainShare() * CompressionRestoration.certainShare(parts)),
                    present != PresentKeys.REFUSED);
        }
        // a dictionary also contains pieces of the keys that are not chosen
        compression.run(choice.includesSharedState() ? parts : List.of());
    }

    /**
     * Reads all files at once. Only if keys were moving one by one, the parts of their targets come first: a key may be in both files, and
     * then the one of the slot's owner counts.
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
        Together.run(first, stop);
        Together.run(second, stop);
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

    private static void read(Path file, Reading reading) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ);
                RdbReader reader = new RdbReader(channel, channel.size(), true, Integer.MAX_VALUE)) {
            reading.with(reader.streamsInParts());
        } catch (RdbException refused) {
            throw new IOException(file.getFileName() + ": " + refused.getMessage(), refused);
        }
    }

    private void read(Path file, KeyChoice chosen, PresentKeys others) throws IOException {
        try (RepeatedNames names = new RepeatedNames()) {
            read(file, reader -> reader.read(names));
            send(file, chosen, names, others);
            String warning = names.warning();
            if (warning != null) {
                warnings.add(file.getFileName() + ": " + warning);
            }
        }
    }

    private void send(Path file, KeyChoice chosen, RepeatedNames names, PresentKeys others) throws IOException {
        read(file, reader -> {
            try (KeySender sender = new KeySender(
                    owners, chosen, names, libraries, access, others, refusals, memory, stop, sent -> written(file, reader, sent))) {
                reader.read(sender);
                sender.flush();
                expired.addAndGet(sender.expired());
                standaloneServers.addAll(sender.standaloneServers());
            } catch (KeySender.GivenUp _) {
                // the task that has failed throws the reason
            }
        });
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
}
