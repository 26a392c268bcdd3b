package io.granary.node.formation;

import io.granary.node.log.NodeLog;
import io.granary.persistence.disk.AtomicFile;
import io.granary.persistence.disk.Disk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/**
 * Keeps {@link SeedPlaces} across restarts, in a file beside the nodes file. The first line has the list of seeds, because the places of
 * another list mean nothing. Without the file, an operator has to remove the former ID of a seed. For one thread.
 */
final class SeedsFile {
    private final Disk disk;
    private final AtomicFile file;
    private final String heading;
    private final NodeLog log;
    private String stored = "";
    private boolean failing;

    SeedsFile(Disk disk, Path nodesFile, FormationSettings settings, NodeLog log) {
        this.disk = disk;
        this.file = new AtomicFile(disk, nodesFile.resolveSibling(nodesFile.getFileName() + ".seeds"));
        this.heading = "seeds " + settings.seeds() + "\n";
        this.log = log;
    }

    /** The last saved text; empty if there is none for these seeds. */
    String load() {
        try {
            String text = disk.exists(file.file()) ? new String(disk.read(file.file()), StandardCharsets.UTF_8) : "";
            stored = text.startsWith(heading) ? text.substring(heading.length()) : "";
        } catch (IOException failure) {
            log.warning("The former IDs of the seeds are unknown, because " + file.file() + " cannot be read: " + failure);
        }
        return stored;
    }

    /** Writes the text if it has changed. */
    void save(String text) {
        if (text.equals(stored)) {
            return;
        }
        try {
            file.replace((heading + text).getBytes(StandardCharsets.UTF_8));
            stored = text;
            failing = false;
        } catch (IOException failure) {
            if (!failing) {
                log.warning("A restart will lose the IDs of the seeds, because " + file.file() + " cannot be saved: " + failure);
            }
            failing = true;
        }
    }
}
