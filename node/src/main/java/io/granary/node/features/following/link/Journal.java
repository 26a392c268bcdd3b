package io.granary.node.features.following.link;

import io.granary.persistence.disk.Replacement;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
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
 * @param copyNumber the number of the copy
 * @param id the replication ID of the upstream at the end of the log
 * @param snapshotBytes the length of the snapshot; 0 as long as it has not arrived
 */
record Journal(String machine, String runner, long copyNumber, String id, long snapshotBytes) {

    private static final String NAME = "journal";
    private static final Path MACHINE = Path.of("/proc/sys/kernel/random/boot_id");
    private static final int LINES = 5;

    static Journal of(String runner, long copyNumber, String id, long snapshotBytes) {
        return new Journal(presentMachine(), runner, copyNumber, id, snapshotBytes);
    }

    /** The run of this machine; empty if the system does not tell it. */
    private static String presentMachine() {
        try {
            return Files.readString(MACHINE).strip();
        } catch (IOException _) {
            return "";
        }
    }

    void write(Folder folder) throws IOException {
        String lines = String.join("\n", machine, runner, Long.toString(copyNumber), id, Long.toString(snapshotBytes)) + "\n";
        try (Replacement next = new Replacement(folder.disk(), folder.file(NAME + ".new"), folder.file(NAME), 0)) {
            next.write(StandardCharsets.US_ASCII.encode(lines));
            next.commit();
        }
    }

    /** The journal of a folder; null if there is none, or if its files may be damaged. */
    static @Nullable Journal read(Folder folder) {
        try {
            List<String> lines = new String(folder.disk().read(folder.file(NAME)), StandardCharsets.US_ASCII).lines().toList();
            if (lines.size() != LINES || lines.getFirst().isEmpty() || !lines.getFirst().equals(presentMachine())) {
                return null;
            }
            return new Journal(lines.get(0), lines.get(1), Long.parseLong(lines.get(2)), lines.get(3), Long.parseLong(lines.get(4)));
        } catch (IOException | NumberFormatException _) {
            return null;
        }
    }
}
