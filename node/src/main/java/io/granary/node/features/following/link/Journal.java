package io.granary.node.features.following.link;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Says what the files of a copy contain, in a file beside them. So this node can go on with them when it has been restarted.
 *
 * <p>The operating system still has all that the node has written before it ended, but perhaps not if the machine has failed. So the files
 * count only until the machine is started again.
 *
 * @param machine names this run of the machine
 * @param runner names the runner that has received the files
 * @param term the number of the copy
 * @param id the replication ID of the source at the end of the log
 * @param snapshotBytes the length of the snapshot; 0 as long as it has not arrived
 */
record Journal(String machine, String runner, long term, String id, long snapshotBytes) {

    private static final String NAME = "journal";
    private static final Path MACHINE = Path.of("/proc/sys/kernel/random/boot_id");
    private static final int LINES = 5;

    static Journal of(String runner, long term, String id, long snapshotBytes) {
        return new Journal(presentMachine(), runner, term, id, snapshotBytes);
    }

    /** The run of this machine; empty if the system does not tell it. */
    private static String presentMachine() {
        try {
            return Files.readString(MACHINE).strip();
        } catch (IOException _) {
            return "";
        }
    }

    void write(Path folder) throws IOException {
        Path next = folder.resolve(NAME + ".new");
        Files.write(next, List.of(machine, runner, Long.toString(term), id, Long.toString(snapshotBytes)), StandardCharsets.US_ASCII);
        Files.move(next, folder.resolve(NAME), StandardCopyOption.ATOMIC_MOVE);
    }

    /** The journal of a folder; null if there is none, or if its files may be damaged. */
    static @Nullable Journal read(Path folder) {
        try {
            List<String> lines = Files.readAllLines(folder.resolve(NAME), StandardCharsets.US_ASCII);
            if (lines.size() != LINES || lines.getFirst().isEmpty() || !lines.getFirst().equals(presentMachine())) {
                return null;
            }
            return new Journal(lines.get(0), lines.get(1), Long.parseLong(lines.get(2)), lines.get(3), Long.parseLong(lines.get(4)));
        } catch (IOException | NumberFormatException _) {
            return null;
        }
    }
}
