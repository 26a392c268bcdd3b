package io.granary.node.system;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The control group of Linux that limits the memory of this process: a container, or a unit of systemd. Both versions of control groups
 * are known. The files are read at each call, because an operator may change the limit.
 */
public record ControlGroup(Path folder) {

    /** {@code granary-server} passes the folder, because it needs the limit for the heap, too. */
    private static final String PROPERTY = "granary.control-group";

    /** Above {@code memory.high}, the system slows the process down until it no longer answers. So it is a limit like the others. */
    private static final List<String> LIMIT_FILES = List.of("memory.max", "memory.high", "memory.limit_in_bytes");

    private static final Set<String> OF_PROCESSES = Set.of("anon", "total_rss");
    private static final Set<String> OF_KERNEL = Set.of("sock", "pagetables");
    /** The files of a tmpfs. The system counts them as cache, but cannot drop them. Version 1 has both names. */
    private static final Set<String> OF_FILES = Set.of("shmem", "total_shmem");

    /** Null if the memory has no limit, or if the process is not that of {@code granary-server}. */
    public static @Nullable ControlGroup ofThisProcess() {
        String folder = System.getProperty(PROPERTY, "");
        return folder.isEmpty() ? null : new ControlGroup(Path.of(folder));
    }

    /** The lowest limit; the highest number if there is none any more. */
    public long limitBytes() {
        return limitBytes(Long.MAX_VALUE);
    }

    /** @param knownBytes the result if a file cannot be read, as in a process that can open no more files */
    public long limitBytes(long knownBytes) {
        long least = Long.MAX_VALUE;
        for (String file : LIMIT_FILES) {
            List<String> lines = lines(file);
            if (lines.isEmpty() && Files.exists(folder.resolve(file))) {
                return knownBytes;
            }
            for (String line : lines) {
                least = line.equals("max") ? least : Math.min(least, Long.parseLong(line));
            }
        }
        return least;
    }

    /**
     * The memory that the system cannot take from the group. The cache of files does not count. Other processes of the group do, and so do
     * the files of a tmpfs, and the buffers of sockets in version 2.
     *
     * @param residentBytes the size of this process, which includes its code
     */
    public long usedBytes(long residentBytes) {
        long processes = residentBytes;
        long kernel = 0;
        long files = 0;
        for (String line : lines("memory.stat")) {
            int blank = line.indexOf(' ');
            String name = line.substring(0, Math.max(0, blank));
            if (OF_PROCESSES.contains(name)) {
                processes = Math.max(processes, Long.parseLong(line.substring(blank + 1)));
            } else if (OF_FILES.contains(name)) {
                files = Math.max(files, Long.parseLong(line.substring(blank + 1)));
            } else if (OF_KERNEL.contains(name)) {
                kernel += Long.parseLong(line.substring(blank + 1));
            }
        }
        return processes + kernel + files;
    }

    /** Empty if the group has no such file, or if the process can open no more files. */
    private List<String> lines(String name) {
        Path file = folder.resolve(name);
        try {
            return Files.exists(file) ? Files.readAllLines(file) : List.of();
        } catch (IOException _) {
            return List.of();
        }
    }
}
