package io.granary.node.features.following.link;

import io.granary.node.system.Machine;
import io.granary.persistence.disk.Replacement;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A file that describes the files of a copy, so that this node can continue with them after a restart.
 *
 * <p>The page cache still has all that the node wrote before it exited, but not if the machine has failed. The files are therefore valid
 * only until the machine reboots.
 *
 * @param machine the boot ID of the machine
 * @param runner identifies the runner that has received the files
 * @param copyNumber the number of the copy
 * @param id the replication ID of the upstream at the end of the log
 * @param snapshotBytes the length of the snapshot; 0 until it has arrived
 */
record Journal(String machine, String runner, long copyNumber, String id, long snapshotBytes) {

    private static final String NAME = "journal";
    private static final Path MACHINE = Path.of("/proc/sys/kernel/random/boot_id");
    private static final int LINES = 5;

    static Journal of(String runner, long copyNumber, String id, long snapshotBytes) {
        return new Journal(bootId(), runner, copyNumber, id, snapshotBytes);
    }

    /** The boot ID of this machine; empty if the system does not provide it. */
    private static String bootId() {
        return Machine.read(MACHINE).strip();
    }

    void write(Directory directory) throws IOException {
        String lines = String.join("\n", machine, runner, Long.toString(copyNumber), id, Long.toString(snapshotBytes)) + "\n";
        try (Replacement next = new Replacement(directory.disk(), directory.file(NAME + ".new"), directory.file(NAME), 0)) {
            next.write(StandardCharsets.US_ASCII.encode(lines));
            next.commit();
        }
    }

    /** The journal of a directory; null if there is none, or if its files may be corrupt. */
    static @Nullable Journal read(Directory directory) {
        try {
            List<String> lines = new String(directory.disk().read(directory.file(NAME)), StandardCharsets.US_ASCII).lines().toList();
            if (lines.size() != LINES || lines.getFirst().isEmpty() || !lines.getFirst().equals(bootId())) {
                return null;
            }
            return new Journal(lines.get(0), lines.get(1), Long.parseLong(lines.get(2)), lines.get(3), Long.parseLong(lines.get(4)));
        } catch (IOException | NumberFormatException _) {
            return null;
        }
    }
}
