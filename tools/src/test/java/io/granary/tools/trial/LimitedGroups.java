package io.granary.tools.trial;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Control groups with a limit of memory, one for each node. They are made inside the group of the test, so its limits still apply.
 *
 * <p>Not every machine allows this. Then a node gets an ordinary folder with the file {@code memory.high}. It believes in this limit, but
 * the kernel does not enforce it. So a test also compares the limit with the largest size of each process.
 */
final class LimitedGroups implements AutoCloseable {

    private static final String JOIN_AND_RUN = "echo $$ > \"$0/cgroup.procs\" && exec \"$@\"";

    private final Path folder;
    private final long limitBytes;
    private final List<Path> groups = new ArrayList<>();

    /** @param folder for the imitations of groups */
    LimitedGroups(Path folder, long limitBytes) {
        this.folder = folder;
        this.limitBytes = limitBytes;
    }

    /** The words that run a command in a new group; those of {@link #imitated} if the machine allows none. */
    List<String> real() throws IOException {
        for (String line : Files.readAllLines(Path.of("/proc/self/cgroup"))) {
            String[] fields = line.split(":", 3);
            boolean first = List.of(fields[1].split(",", -1)).contains("memory");
            Path group = Path.of(first ? "/sys/fs/cgroup/memory" : "/sys/fs/cgroup", fields[2],
                    "granary-" + ProcessHandle.current().pid() + "-" + folder.getFileName() + "-" + groups.size());
            boolean created = first ? create(group, "memory.limit_in_bytes", "memory.swappiness")
                    : fields[1].isEmpty() && create(group, "memory.max", "memory.swap.max");
            if (created) {
                System.out.println("A node runs in the control group " + group);
                return List.of("sh", "-c", JOIN_AND_RUN, group.toString());
            }
        }
        System.out.println("This machine lets the test make no control group, so a node gets an imitation");
        return imitated();
    }

    /** The words that tell {@code granary-server} what it would find out in a unit with {@code MemoryHigh}. */
    List<String> imitated() throws IOException {
        Path group = Files.createTempDirectory(folder, "group");
        Files.writeString(group.resolve("memory.high"), limitBytes + "\n");
        return List.of("env", "GRANARY_HEAP=" + ((limitBytes / 4) >> 20) + "m",
                "JAVA_OPTS=-XX:CICompilerCount=2 -XX:FreqInlineSize=100 -XX:-UseTransparentHugePages -Dgranary.control-group=" + group);
    }

    /** Changes the limit that the kernel enforces. It fails while the kernel cannot free enough page cache. */
    void limit(long bytes) throws IOException {
        for (Path group : groups) {
            Path ofVersion2 = group.resolve("memory.max");
            Files.writeString(Files.exists(ofVersion2) ? ofVersion2 : group.resolve("memory.limit_in_bytes"), Long.toString(bytes));
        }
    }

    private boolean create(Path group, String limitFile, String swapFile) throws IOException {
        if (!Files.exists(group.resolveSibling("cgroup.procs"))) {
            return false;
        }
        try {
            Files.createDirectory(group);
            Files.writeString(group.resolve(limitFile), Long.toString(limitBytes));
            if (Files.exists(group.resolve(swapFile))) {
                Files.writeString(group.resolve(swapFile), "0");
            }
        } catch (IOException _) {
            // no rights, or version 2 does not pass the controller of memory on
            if (Files.exists(group)) {
                Files.delete(group);
            }
            return false;
        }
        groups.add(group);
        return true;
    }

    /** Call this when the processes have ended. */
    @Override
    public void close() throws IOException {
        for (Path group : groups) {
            Files.delete(group);
        }
    }
}
