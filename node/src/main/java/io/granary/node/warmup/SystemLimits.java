package io.granary.node.warmup;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The limits of Linux under which the temporary nodes would take what the real node needs. The warm-up must not probe them: if the JVM
 * gets no memory or no thread for the real node at that moment, the process ends.
 */
final class SystemLimits {

    /** The threads of both temporary nodes, and as many that stay free. */
    private static final int THREADS = 64;
    private static final long NO_LIMIT = Long.MAX_VALUE;
    private static final int STRICT_OVERCOMMIT = 2;

    private final Path proc;
    private final Path groups;

    /** @param root the directory with proc and sys */
    SystemLimits(Path root) {
        proc = root.resolve("proc");
        groups = root.resolve("sys/fs/cgroup");
    }

    /** Throws the reason if the temporary nodes must not start. */
    void requireCapacity() throws IOException {
        // Regions and stacks are large, but nearly unused. The region of the real node has already taken most of such a limit.
        if (limit("Max data size") != NO_LIMIT || limit("Max address space") != NO_LIMIT
                || number(proc.resolve("sys/vm/overcommit_memory"), "^", 0) == STRICT_OVERCOMMIT) {
            throw new IOException("the system limits reserved memory (ulimit -d, ulimit -v or vm.overcommit_memory 2)");
        }
        if (userLacksThreads() || groupLacksThreads(groups, "0::/") || groupLacksThreads(groups.resolve("pids"), ":pids:/")) {
            throw new IOException("the system allows too few further threads (ulimit -u or pids.max)");
        }
    }

    private boolean userLacksThreads() throws IOException {
        long allowed = limit("Max processes") - THREADS;
        // the threads of all users are cheaper to count
        if (number(proc.resolve("loadavg"), "/", 0) <= allowed) {
            return false;
        }
        long user = number(proc.resolve("self/status"), "Uid:", 0);
        try (DirectoryStream<Path> processes = Files.newDirectoryStream(proc, "[0-9]*")) {
            for (Path process : processes) {
                Path status = process.resolve("status");
                allowed -= number(status, "Uid:", -1) == user ? number(status, "Threads:", 0) : 0;
            }
        }
        return allowed < 0;
    }

    /** Checks the control group of the process, and its parents. */
    private boolean groupLacksThreads(Path top, String label) {
        Path own = top.resolve(find(proc.resolve("self/cgroup"), label + "(.*)").orElse(""));
        for (Path group = own; group != null && group.startsWith(top); group = group.getParent()) {
            if (number(group.resolve("pids.max"), "^", NO_LIMIT) - number(group.resolve("pids.current"), "^", 0) < THREADS) {
                return true;
            }
        }
        return false;
    }

    private long limit(String name) {
        return number(proc.resolve("self/limits"), name, NO_LIMIT);
    }

    /** The number that follows a pattern in a file. */
    private static long number(Path file, String before, long otherwise) {
        return find(file, before + "\\s*(\\d{1,18})\\b").map(Long::parseLong).orElse(otherwise);
    }

    private static Optional<String> find(Path file, String pattern) {
        try {
            Matcher match = Pattern.compile(pattern).matcher(new String(Files.readAllBytes(file), StandardCharsets.UTF_8));
            return match.find() ? Optional.of(match.group(1)) : Optional.empty();
        } catch (IOException _) {
            return Optional.empty();
        }
    }
}
