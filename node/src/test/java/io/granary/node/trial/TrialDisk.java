package io.granary.node.trial;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Folders;
import io.granary.node.simulation.Simulation;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.FileDisk;
import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * The disk of one node. It can be full, be slow or hang. When the process is killed, nothing more reaches the files. When the machine
 * loses its power, the files also lose what no sync has made durable: the ends of files, and the latest names of files.
 */
public final class TrialDisk implements Disk {

    /** What the operating system says when a disk is full. */
    public static final String FULL = "No space left on device";

    private static final long BYTES = 100L << 30;

    private final Disk files = new FileDisk();
    /** Shared by all changes; held alone by the end of the process, so that no change is half done then. */
    private final ReadWriteLock power = new ReentrantReadWriteLock();
    private boolean off;
    private volatile boolean full;
    /** The folder whose files share {@link #capacityBytes}; null if the disk does not count its files. */
    private volatile Path volume;
    private volatile long capacityBytes = BYTES;
    private volatile boolean notesSaves;
    private volatile int syncMs;
    private volatile boolean failsNextSync;
    /** Complete unless the disk hangs. */
    private volatile CompletableFuture<Void> recovery = CompletableFuture.completedFuture(null);
    private volatile boolean writesHang;
    private final AtomicInteger failedSyncs = new AtomicInteger();

    /** The length up to which a file is durable, for files that were written. Guarded by this, as the next field. */
    private final Map<Path, Long> durable = new TreeMap<>();
    private final List<Naming> namings = new ArrayList<>();
    private int backups;

    /**
     * A new name that is not durable yet.
     *
     * @param before the file that had the name, or null
     */
    private record Naming(Path name, Path before) {}

    private interface Change<T> {
        T make() throws IOException;
    }

    // ---- what a test does to it ----

    public void full(boolean on) {
        full = on;
    }

    /** Gives the files in a folder and below it so many bytes together. */
    public void capacity(Path folder, long bytes) {
        capacityBytes = bytes;
        volume = folder;
    }

    /** How long each sync takes from now on. */
    public void syncMs(int ms) {
        syncMs = ms;
    }

    /** Has no room for a while. */
    public void fullFor(int ms) {
        full(true);
        Pause.ms(ms);
        full(false);
    }

    /** Takes longer for each sync, for a while. */
    public void slowFor(int ms, int eachSyncMs) {
        syncMs(eachSyncMs);
        Pause.ms(ms);
        syncMs(0);
    }

    /**
     * No sync ends before {@link #recover}, or before the process ends.
     *
     * @param alsoWrites whether no other change ends either, as when the cache of the operating system is full
     */
    public synchronized void hang(boolean alsoWrites) {
        writesHang = alsoWrites;
        if (recovery.isDone()) {
            recovery = new CompletableFuture<>();
        }
    }

    /** Returns false if the disk did not hang. */
    public boolean recover() {
        return recovery.complete(null);
    }

    /** The next sync of an open file fails, and what it should have made durable may be lost. */
    public void failNextSync() {
        failsNextSync = true;
    }

    public int failedSyncs() {
        return failedSyncs.get();
    }

    /** Another process begins, on a disk without faults. */
    public void turnOn() {
        full = false;
        syncMs = 0;
        failsNextSync = false;
        recover();
        off(false);
    }

    private void off(boolean now) {
        power.writeLock().lock();
        try {
            off = now;
        } finally {
            power.writeLock().unlock();
        }
    }

    /** The process ends: later changes fail. */
    public void cut() {
        off(true);
        recover();
    }

    /** The machine loses its power. Call this after {@link #cut}. */
    public synchronized void losePower(RandomGenerator random) throws IOException {
        for (Map.Entry<Path, Long> file : durable.entrySet()) {
            long length = Files.exists(file.getKey()) ? Files.size(file.getKey()) : 0;
            if (length > file.getValue()) {
                try (OpenFile open = files.append(file.getKey())) {
                    open.truncate(random.nextLong(file.getValue(), length + 1));
                }
            }
        }
        durable.clear();
        // a file system writes names in their order
        int kept = random.nextInt(namings.size() + 1);
        for (Naming lost : namings.subList(kept, namings.size()).reversed()) {
            Files.deleteIfExists(lost.name());
            if (lost.before() != null) {
                Files.move(lost.before(), lost.name());
            }
        }
        forget(namings.subList(0, kept));
        namings.clear();
    }

    /** The end of the newest increment of the append-only file, as far as a loss of power could take it away. */
    public synchronized String unsyncedIncrement() throws IOException {
        Path newest = durable.keySet().stream().filter(file -> file.toString().endsWith(".incr.aof"))
                .max(Comparator.comparingInt((Path file) -> file.toString().length()).thenComparing(Path::compareTo)).orElse(null);
        long bytes = newest == null || !Files.exists(newest) ? 0 : Files.size(newest) - durable.get(newest);
        return bytes <= 0 ? "" : new String(files.read(newest, durable.get(newest), Math.toIntExact(bytes)), StandardCharsets.ISO_8859_1);
    }

    /** A rename completes the save of a file such as nodes.conf. Most saves log nothing, so the log of the play gets a line for each. */
    public void noteSaves() {
        notesSaves = true;
    }

    /** All files in a folder are lost, except those with the given names. Call this after {@link #cut}. */
    public synchronized void erase(Path folder, Set<String> kept) {
        durable.keySet().removeIf(file -> !kept.contains(file.getFileName().toString()));
        namings.clear();
        try {
            list(folder).stream().filter(name -> !kept.contains(name)).map(folder::resolve).forEach(Folders::delete);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private static void forget(List<Naming> made) throws IOException {
        for (Naming each : made) {
            if (each.before() != null) {
                Files.deleteIfExists(each.before());
            }
        }
        made.clear();
    }

    // ---- changes ----

    private <T> T change(Change<T> change) throws IOException {
        Simulation.mayStall();
        if (writesHang) {
            recovery.join();
        }
        power.readLock().lock();
        try {
            if (off) {
                throw new IOException("the process has ended");
            }
            return change.make();
        } finally {
            power.readLock().unlock();
        }
    }

    private void slow() {
        recovery.join();
        try {
            Thread.sleep(syncMs);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    private void requireSpace() throws IOException {
        if (freeBytes() == 0) {
            throw new IOException(FULL);
        }
    }

    private long freeBytes() {
        return full ? 0 : Math.max(0, capacityBytes - (volume == null ? 0 : usedBytes(volume.toFile())));
    }

    private static long usedBytes(File file) {
        File[] children = file.listFiles((_, name) -> !name.startsWith("trial-backup-"));
        return children == null ? file.length() : Stream.of(children).mapToLong(TrialDisk::usedBytes).sum();
    }

    /** Notes that a name is about to refer to another file. */
    private synchronized void name(Path name) throws IOException {
        Path before = null;
        if (Files.exists(name)) {
            before = name.resolveSibling("trial-backup-" + backups++);
            Files.createLink(before, name);
        }
        namings.add(new Naming(name, before));
    }

    private synchronized void written(Path file, long durableTo) {
        durable.merge(file, durableTo, Math::min);
    }

    private synchronized void synced(Path file, long length) {
        durable.put(file, length);
    }

    private void begin(Path file) throws IOException {
        requireSpace();
        if (!Files.exists(file)) {
            name(file);
        }
        written(file, 0);
    }

    @Override
    public void write(Path file, byte[] content) throws IOException {
        change(() -> {
            begin(file);
            files.write(file, content);
            return null;
        });
    }

    @Override
    public OpenFile create(Path file) throws IOException {
        return change(() -> {
            begin(file);
            return new Open(file, files.create(file), 0);
        });
    }

    @Override
    public OpenFile append(Path file) throws IOException {
        return change(() -> {
            if (!Files.exists(file)) {
                begin(file);
            }
            OpenFile open = files.append(file);
            long length = Files.size(file);
            synchronized (this) {
                durable.putIfAbsent(file, length);
            }
            return new Open(file, open, length);
        });
    }

    /** A file that is being written. No file is renamed before it is closed. */
    private final class Open implements OpenFile {

        private final Path path;
        private final OpenFile file;
        private volatile long length;

        Open(Path path, OpenFile file, long length) {
            this.path = path;
            this.file = file;
            this.length = length;
        }

        @Override
        public int write(ByteBuffer bytes) throws IOException {
            return change(() -> {
                if (full || freeBytes() < bytes.remaining()) {
                    // the file takes a part of it
                    length += file.write(bytes.slice(bytes.position(), bytes.remaining() / 2));
                    throw new IOException(FULL);
                }
                int written = file.write(bytes);
                length += written;
                return written;
            });
        }

        @Override
        public void sync() throws IOException {
            long now = length;
            slow();
            // the process may end during a sync
            file.sync();
            change(() -> {
                if (failsNextSync) {
                    failsNextSync = false;
                    failedSyncs.incrementAndGet();
                    throw new IOException("Input/output error");
                }
                synced(path, now);
                return null;
            });
        }

        @Override
        public void truncate(long bytes) throws IOException {
            change(() -> {
                file.truncate(bytes);
                length = bytes;
                written(path, bytes);
                return null;
            });
        }

        @Override
        public boolean isOpen() {
            return file.isOpen();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }

    @Override
    public void sync(Path file) throws IOException {
        long length = Files.size(file);
        slow();
        files.sync(file);
        change(() -> {
            synced(file, length);
            return null;
        });
    }

    @Override
    public void move(Path from, Path to) throws IOException {
        change(() -> {
            synchronized (this) {
                name(to);
                files.move(from, to);
                Long ofContent = durable.remove(from);
                if (ofContent == null) {
                    durable.remove(to);
                } else {
                    durable.put(to, ofContent);
                }
                namings.removeIf(each -> each.name().equals(from) && each.before() == null);
            }
            return null;
        });
        if (notesSaves && !to.toString().endsWith(".bak")) {
            Simulation.note("saves " + to.getFileName());
        }
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        slow();
        files.syncDirectory(directory);
        change(() -> {
            synchronized (this) {
                List<Naming> made = new ArrayList<>(
                        namings.stream().filter(each -> directory.equals(each.name().getParent())).toList());
                namings.removeAll(made);
                forget(made);
            }
            return null;
        });
    }

    @Override
    public void delete(Path file) throws IOException {
        change(() -> {
            synchronized (this) {
                durable.remove(file);
                namings.removeIf(each -> each.name().equals(file) && each.before() == null);
            }
            files.delete(file);
            return null;
        });
    }

    @Override
    public void createDirectory(Path directory) throws IOException {
        change(() -> {
            files.createDirectory(directory);
            return null;
        });
    }

    // ---- the rest ----

    @Override
    public byte[] read(Path file) throws IOException {
        return files.read(file);
    }

    @Override
    public byte[] read(Path file, long from, int bytes) throws IOException {
        return files.read(file, from, bytes);
    }

    @Override
    public boolean exists(Path file) {
        return files.exists(file);
    }

    @Override
    public ReadableByteChannel open(Path file) throws IOException {
        return files.open(file);
    }

    @Override
    public long size(Path file) throws IOException {
        return files.size(file);
    }

    /** In an order that does not depend on the file system. */
    @Override
    public List<String> list(Path directory) throws IOException {
        return files.list(directory).stream().sorted().toList();
    }

    @Override
    public Space space(Path directory) {
        return new Space(freeBytes(), capacityBytes);
    }

    @Override
    public Optional<Closeable> tryLock(Path file) throws IOException {
        return files.tryLock(file);
    }
}
