package io.granary.node.formation;

import io.granary.node.fault.NodeThreads;
import io.granary.node.log.NodeLog;
import io.granary.persistence.disk.AtomicFile;
import io.granary.persistence.disk.Disk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/**
 * What operators have told this node about the places of primaries. A file beside the nodes file keeps it across restarts, with one
 * choice in each line. No caller waits for the disk. For any thread.
 */
final class Choices implements AutoCloseable {

    private static final long END_MS = 5000;
    private static final String CHOSEN = "chosen";
    private static final String AVOID = "avoid ";

    private final Disk disk;
    private final AtomicFile file;
    private final ThreadPoolExecutor writer;
    private final NodeLog log;
    private final Set<String> lines = new ConcurrentSkipListSet<>();
    private final AtomicLong additions = new AtomicLong();

    Choices(Disk disk, Path nodesFile, NodeThreads threads, NodeLog log) {
        this.disk = disk;
        this.file = new AtomicFile(disk, nodesFile.resolveSibling(nodesFile.getFileName() + ".choices"));
        // a save that waits will also write the later changes
        writer = threads.pool("choices-file", 1, new ArrayBlockingQueue<>(1));
        writer.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
        this.log = log;
    }

    void load() {
        try {
            if (disk.exists(file.file())) {
                new String(disk.read(file.file()), StandardCharsets.UTF_8).lines().forEach(lines::add);
            }
        } catch (IOException failure) {
            log.warning("The cluster may undo an operator's failover, because " + file.file() + " cannot be read: " + failure);
        }
    }

    /** Whether an operator has made this node a primary. */
    boolean isChosen() {
        return lines.contains(CHOSEN);
    }

    void chosen(boolean chosen) {
        saveIf(chosen ? lines.add(CHOSEN) : lines.remove(CHOSEN));
    }

    /** The machines that shall get no primary. */
    List<String> avoided() {
        return lines.stream().filter(line -> line.startsWith(AVOID)).map(line -> line.substring(AVOID.length())).toList();
    }

    void avoid(String machine) {
        saveIf(lines.add(AVOID + machine));
        additions.incrementAndGet();
    }

    /** How often a machine has become avoided. */
    long additions() {
        return additions.get();
    }

    void allow(Collection<String> machines) {
        machines.forEach(machine -> saveIf(lines.remove(AVOID + machine)));
    }

    private void saveIf(boolean changed) {
        if (changed) {
            writer.execute(this::save);
        }
    }

    private void save() {
        try {
            file.replace(lines.stream().map(line -> line + "\n").collect(Collectors.joining()).getBytes(StandardCharsets.UTF_8));
        } catch (IOException failure) {
            log.warning("A restart may undo an operator's failover, because " + file.file() + " cannot be saved: " + failure);
        }
    }

    /** Completes the last save. */
    @Override
    public void close() {
        writer.shutdown();
        NodeThreads.awaitTermination(writer, END_MS);
    }
}
