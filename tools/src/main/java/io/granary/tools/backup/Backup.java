package io.granary.tools.backup;

import io.granary.node.shared.SavedState;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.FileDisk;
import io.granary.persistence.disk.PrivateFiles;
import io.granary.persistence.rdb.RdbEntry;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Access;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Reason;
import io.granary.tools.cluster.StopSign;
import io.granary.tools.cluster.Survey;
import io.granary.tools.cluster.Together;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * A folder with the RDB of each primary, the users and settings that the nodes share, and {@code nodes.json}, which lists the nodes of
 * the cluster. {@code nodes.json} is written last: a folder without it is not a backup.
 */
public final class Backup {

    private static final Disk DISK = new FileDisk();
    private static final String SHARED = "nodes.shared";
    private static final String FILE_PREFIX = "redis-node-";
    private static final String FILE_SUFFIX = ".rdb";
    /** Ends the names of files that are not complete. */
    private static final String DRAFT = ".tmp";
    private static final int ATTEMPTS_MAX = 3;

    private final Path folder;
    private final LongAdder bytesReceived = new LongAdder();

    public Backup(Path folder) {
        this.folder = folder;
    }

    /** One file of a backup that was written. */
    public record Saved(NodeReport primary, Path file, long bytes) {}

    /**
     * A backup that was taken.
     *
     * @param files the snapshot of each primary
     * @param spreadNanos within which time the primaries have begun their snapshots
     * @param shared the users and settings that are in the backup
     */
    public record Taken(List<Saved> files, long spreadNanos, SharedReading shared) {}

    /**
     * One file of a backup, and the slots whose keys count: not those that another primary owned.
     *
     * @param arriving whether the keys were moving one by one to the node of this file, and another file has the rest of them
     */
    public record Part(Path file, SlotSet slots, boolean arriving) {

        /** Checks the file first. */
        public static Part checked(Path file, SlotSet slots, boolean arriving) throws IOException {
            RdbFile.check(file);
            return new Part(file, slots, arriving);
        }
    }

    /**
     * Takes the backup of all primaries at one moment. The folder must not hold another backup. After a failure, the folder has no
     * file of this backup. If a primary fails meanwhile, the backup begins again with its successor.
     *
     * @param saved called with each complete file, by several threads
     * @param news gets lines for people
     */
    public Taken take(Survey cluster, Access access, Consumer<Saved> saved, Consumer<String> news) throws IOException {
        requireNoOther();
        PrivateFiles.createDirectories(folder);
        for (int attempt = 1; ; attempt++) {
            try {
                return attempt(cluster, access, saved);
            } catch (NodeFailure failure) {
                if (attempt == ATTEMPTS_MAX || !failure.isConnectionLost()) {
                    throw failure;
                }
                news.accept(failure.getMessage() + "; beginning again with all primaries");
            }
        }
    }

    private Taken attempt(Survey cluster, Access access, Consumer<Saved> saved) throws IOException {
        removeRemains();
        bytesReceived.reset();
        boolean complete = false;
        try (CommonMoment moment = CommonMoment.begin(cluster, access)) {
            List<Saved> files = save(moment, saved);
            SharedReading shared = SharedReading.of(moment.survey().answeringAddresses(), access);
            if (shared.state() != null) {
                SharedFile.write(folder.resolve(SHARED + DRAFT), shared.state());
            }
            Path list = folder.resolve(NodeList.NAME + DRAFT);
            DISK.write(list, JsonFile.bytes(NodeList.document(moment.survey().answering())));
            DISK.sync(list);
            for (Snapshot snapshot : moment.snapshots()) {
                Path file = file(snapshot.primary());
                Files.move(draft(file), file);
            }
            if (shared.state() != null) {
                Files.move(folder.resolve(SHARED + DRAFT), folder.resolve(SHARED));
            }
            DISK.syncDirectory(folder);
            Files.move(list, folder.resolve(NodeList.NAME));
            DISK.syncDirectory(folder);
            complete = true;
            return new Taken(files, moment.spreadNanos(), shared);
        } finally {
            if (!complete) {
                removeRemains();
            }
        }
    }

    /**
     * Makes this folder a backup with some keys of another one, and without its functions, users and settings. It replaces an earlier
     * excerpt.
     *
     * @param wanted is asked for each key that counts in the other backup
     */
    public void excerpt(Backup whole, Predicate<RdbEntry> wanted) throws IOException {
        Map<Path, SlotSet> counted = new LinkedHashMap<>();
        whole.parts().forEach(part -> counted.merge(part.file(), part.slots(), SlotSet::plus));
        Files.deleteIfExists(list(folder));
        for (Map.Entry<Path, SlotSet> part : counted.entrySet()) {
            RdbFile.excerpt(part.getKey(), folder.resolve(part.getKey().getFileName()),
                    entry -> part.getValue().contains(KeyChoice.slot(entry.database(), entry.key().toArray())) && wanted.test(entry));
        }
        DISK.syncDirectory(folder);
        JsonFile.write(list(folder), JsonFile.read(list(whole.folder)));
    }

    /** The replication IDs of the snapshots. */
    public Set<String> histories() throws IOException {
        Set<String> ids = new HashSet<>();
        for (Path file : files(FILE_PREFIX + "*" + FILE_SUFFIX)) {
            RdbFile.fact(file, "repl-id").ifPresent(ids::add);
        }
        return ids;
    }

    /** How much of the snapshots has arrived. From any thread. */
    public long bytesReceived() {
        return bytesReceived.sum();
    }

    /** Whether the folder holds a backup. */
    public boolean isComplete() {
        return Files.exists(folder.resolve(NodeList.NAME));
    }

    /** Fails if the folder holds a backup. The remains of an interrupted backup are no backup. */
    public void requireNoOther() throws IOException {
        boolean other = isComplete()
                || !Files.exists(folder.resolve(NodeList.NAME + DRAFT)) && !files(FILE_PREFIX + "*" + FILE_SUFFIX).isEmpty();
        if (other) {
            throw new IOException(folder + " holds another backup, which is not overwritten; use a new directory");
        }
    }

    /** Removes the files of a backup that is not complete. The draft of the list goes last, because it marks the others. */
    private void removeRemains() throws IOException {
        boolean named = Files.exists(folder.resolve(NodeList.NAME + DRAFT));
        for (Path file : files(FILE_PREFIX + "*" + FILE_SUFFIX + (named ? "{," + DRAFT + "}" : DRAFT))) {
            Files.deleteIfExists(file);
        }
        Files.deleteIfExists(folder.resolve(SHARED + DRAFT));
        if (named) {
            Files.deleteIfExists(folder.resolve(SHARED));
        }
        Files.deleteIfExists(folder.resolve(NodeList.NAME + DRAFT));
    }

    private List<Path> files(String pattern) throws IOException {
        List<Path> found = new ArrayList<>();
        if (Files.isDirectory(folder)) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, pattern)) {
                files.forEach(found::add);
            }
        }
        return found;
    }

    /** Writes all snapshots. If one of them fails, the others end at once. */
    private List<Saved> save(CommonMoment moment, Consumer<Saved> saved) throws IOException {
        Queue<Saved> files = new ConcurrentLinkedQueue<>();
        AtomicReference<IOException> first = new AtomicReference<>();
        List<Together.Task> tasks = new ArrayList<>();
        for (Snapshot snapshot : moment.snapshots()) {
            tasks.add(() -> {
                try {
                    Saved file = save(snapshot);
                    files.add(file);
                    saved.accept(file);
                } catch (IOException failure) {
                    first.compareAndSet(null, failure);
                    moment.close();
                }
            });
        }
        Together.run(tasks, new StopSign());
        IOException failure = first.get();
        if (failure != null) {
            throw failure;
        }
        return List.copyOf(files);
    }

    private Saved save(Snapshot snapshot) throws IOException {
        Path file = file(snapshot.primary());
        try (DiskOutput out = DiskOutput.to(draft(file), bytesReceived::add)) {
            long bytes = snapshot.writeTo(out);
            out.sync();
            RdbFile.check(draft(file));
            return new Saved(snapshot.primary(), file, bytes);
        } catch (DiskFailure failure) {
            throw new IOException("the backup in " + folder + " cannot be written: " + Reason.of(failure.disk())
                    + ". The cluster is not affected", failure);
        } catch (IOException failure) {
            throw new NodeFailure(snapshot.primary(), failure);
        }
    }

    private Path file(NodeReport primary) {
        return folder.resolve(fileName(
                primary.address().host(), Integer.toString(primary.address().port()), primary.id()));
    }

    private static Path draft(Path file) {
        return file.resolveSibling(file.getFileName() + DRAFT);
    }

    private static String fileName(String host, String port, String id) {
        return FILE_PREFIX + host + "-" + port + "-" + id + FILE_SUFFIX;
    }

    /** The file that lists the nodes. */
    static Path list(Path folder) {
        return folder.resolve(NodeList.NAME);
    }

    /** Whether a file has a name that only files of a backup have. */
    static boolean isPart(Path file) {
        String name = file.getFileName().toString();
        return name.equals(NodeList.NAME) || name.equals(SHARED) || name.startsWith(FILE_PREFIX) && name.endsWith(FILE_SUFFIX);
    }

    /** The RDBs of the backup in the folder, each of them whole. */
    public List<Part> parts() throws IOException {
        Path nodes = list(folder);
        if (!Files.isRegularFile(nodes)) {
            throw new IOException("no backup in " + folder + ": " + NodeList.NAME + " is missing" + advice());
        }
        NodeList list;
        try {
            list = NodeList.read(nodes);
        } catch (IOException damage) {
            throw new IOException(damage.getMessage() + advice(), damage);
        }
        List<Part> parts = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        for (NodeList.Primary primary : list.primaries()) {
            Path file = folder.resolve(fileName(primary.host(), primary.port(), primary.id()));
            try {
                parts.add(Part.checked(file, primary.slots(), false));
                if (!primary.importing().isEmpty()) {
                    parts.add(new Part(file, primary.importing(), true));
                }
            } catch (NoSuchFileException _) {
                problems.add(file + " is missing");
            } catch (IOException damage) {
                problems.add(Reason.of(damage));
            }
        }
        if (!problems.isEmpty()) {
            String others = parts.stream().map(part -> part.file().toString()).distinct().collect(Collectors.joining(" "));
            throw new IOException("the backup is not whole: " + String.join("; ", problems)
                    + (others.isEmpty() ? "" : ". To restore its other files, name them: granary restore ... " + others));
        }
        return parts;
    }

    /** What to do without the list of nodes. */
    private String advice() throws IOException {
        return files("*" + FILE_SUFFIX).isEmpty() ? ""
                : ". To restore its RDB files without this list, name the files: granary restore ... " + folder.resolve("*" + FILE_SUFFIX);
    }

    /** The shared users and settings. An older backup has none, nor has that of a cluster that shares nothing. */
    public SavedState shared() throws IOException {
        Path file = folder.resolve(SHARED);
        return Files.exists(file) ? SharedFile.read(file) : SavedState.EMPTY;
    }
}
