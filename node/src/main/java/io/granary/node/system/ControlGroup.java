package io.granary.node.system;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A control group (cgroup) of Linux, of version 1 or 2: a container, or a unit or slice of systemd. The files are read at each call,
 * because an operator may set, change or lift a limit at any level of the hierarchy.
 */
public record ControlGroup(Path folder) {

    /** {@code granary-server} passes the folder, because it needs the limit for the heap, too. */
    private static final String PROPERTY = "granary.control-group";

    /** Above {@code memory.high}, the system slows the process down until it no longer answers. So it is a limit like the others. */
    private static final List<String> LIMIT_FILES = List.of("memory.max", "memory.high", "memory.limit_in_bytes");
    /** In version 1, the lowest limit of a group and all its parents. A container may not see these parents, such as its task of ECS. */
    private static final String INHERITED_LIMIT = "hierarchical_memory_limit ";

    private static final Set<String> OF_PROCESSES = Set.of("anon", "total_rss");
    private static final Set<String> OF_KERNEL = Set.of("pagetables", "kernel_stack", "slab_unreclaimable");
    /** The files of a tmpfs. The system counts them as cache, but cannot drop them. Version 1 has both names. */
    private static final Set<String> OF_FILES = Set.of("shmem", "total_shmem");

    /**
     * The effective limit of a group.
     *
     * @param group the group whose usage counts towards the limit; null without a limit
     */
    public record Limit(long bytes, @Nullable ControlGroup group) {

        public static final Limit NONE = new Limit(Long.MAX_VALUE, null);
    }

    /** The innermost group. Null if the system has none, or if the process is not that of {@code granary-server}. */
    public static @Nullable ControlGroup ofThisProcess() {
        String folder = System.getProperty(PROPERTY, "");
        return folder.isEmpty() ? null : new ControlGroup(Path.of(folder));
    }

    /** The effective limit; the highest number if there is none. */
    public long limitBytes() {
        return limit(Limit.NONE).bytes();
    }

    /**
     * The lowest limit of this group and its parents. A limit that the machine cannot reach is none.
     *
     * @param known the result if a file cannot be read, as in a process that can open no more files
     */
    public Limit limit(Limit known) {
        try {
            Limit lowest = new Limit(inheritedLimitBytes(), this);
            for (Path level = folder; level != null; level = level.getParent()) {
                ControlGroup group = new ControlGroup(level);
                long bytes = group.ownLimitBytes();
                // of two groups with the same limit, the parent reaches it first
                if (bytes <= lowest.bytes()) {
                    lowest = new Limit(bytes, group);
                }
            }
            return lowest.bytes() < Machine.physicalBytes() ? lowest : Limit.NONE;
        } catch (IOException _) {
            return known;
        }
    }

    private long ownLimitBytes() throws IOException {
        long least = Long.MAX_VALUE;
        for (String file : LIMIT_FILES) {
            for (String line : read(file)) {
                least = line.equals("max") ? least : Math.min(least, Long.parseLong(line));
            }
        }
        return least;
    }

    private long inheritedLimitBytes() throws IOException {
        if (Files.exists(folder.resolve("memory.limit_in_bytes"))) {
            for (String line : read("memory.stat")) {
                if (line.startsWith(INHERITED_LIMIT)) {
                    return Long.parseLong(line.substring(INHERITED_LIMIT.length()));
                }
            }
        }
        return Long.MAX_VALUE;
    }

    /**
     * The memory that the system cannot take from the group. The cache of files does not count. Other processes of the group do, and so do
     * the files of a tmpfs, and the buffers of sockets in version 2.
     *
     * @param residentBytes the size of this process, which includes its code
     */
    public Usage usage(long residentBytes) {
        long processes = residentBytes;
        long kernel = 0;
        long files = 0;
        long sockets = 0;
        for (String line : lines("memory.stat")) {
            int blank = line.indexOf(' ');
            String name = line.substring(0, Math.max(0, blank));
            if (OF_PROCESSES.contains(name)) {
                processes = Math.max(processes, Long.parseLong(line.substring(blank + 1)));
            } else if (OF_FILES.contains(name)) {
                files = Math.max(files, Long.parseLong(line.substring(blank + 1)));
            } else if (name.equals("sock")) {
                sockets = Long.parseLong(line.substring(blank + 1));
            } else if (OF_KERNEL.contains(name)) {
                kernel += Long.parseLong(line.substring(blank + 1));
            }
        }
        return new Usage(processes + kernel + files + sockets, sockets);
    }

    /** @param socketBytes the part of the bytes that is in socket buffers */
    public record Usage(long bytes, long socketBytes) {}

    /** Empty if the group has no such file, or if the process can open no more files. */
    private List<String> lines(String name) {
        try {
            return read(name);
        } catch (IOException _) {
            return List.of();
        }
    }

    private List<String> read(String name) throws IOException {
        Path file = folder.resolve(name);
        return Files.isReadable(file) ? Files.readAllLines(file) : List.of();
    }
}
