package io.granary.node.priority;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The priority of a thread in Linux: its nice value and its scheduling policy. */
public record Scheduling(int nice, int policy) {

    public static final int SCHED_BATCH = 3;

    // the numbers of the fields in proc_pid_stat(5)
    private static final int AFTER_NAME = 3;
    private static final int NICE = 19;
    private static final int POLICY = 41;

    public static Scheduling ofThisThread() throws IOException {
        return parse(Files.readString(Path.of("/proc/thread-self/stat")));
    }

    /** Fails if any thread of the process ends meanwhile. The kernel keeps 15 characters of a name. */
    public static List<Scheduling> ofThreads(String name) throws IOException {
        List<Scheduling> found = new ArrayList<>();
        try (DirectoryStream<Path> threads = Files.newDirectoryStream(Path.of("/proc/self/task"))) {
            for (Path thread : threads) {
                String stat = Files.readString(thread.resolve("stat"));
                if (stat.contains("(" + name + ")")) {
                    found.add(parse(stat));
                }
            }
        }
        return found;
    }

    private static Scheduling parse(String stat) {
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
        return new Scheduling(Integer.parseInt(fields[NICE - AFTER_NAME]), Integer.parseInt(fields[POLICY - AFTER_NAME]));
    }
}
