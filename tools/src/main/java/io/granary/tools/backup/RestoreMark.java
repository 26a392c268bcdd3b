package io.granary.tools.backup;

import com.fasterxml.jackson.databind.JsonNode;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Reason;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A file in the folder of a backup while it is restored. After an interruption, it tells the next restoration that the keys in the
 * cluster are those of the backup. If the folder cannot be written, an interrupted restoration cannot be continued.
 */
public final class RestoreMark {

    private static final String NAME = "restoring.json";

    private final Path file;
    private final String task;
    private final List<String> nodes;

    /** @param task describes what is restored; only the same task can continue */
    public RestoreMark(Path folder, String task, Survey cluster) {
        this.file = folder.resolve(NAME);
        this.task = task;
        this.nodes = cluster.answering().stream().map(NodeReport::id).toList();
    }

    /** Whether the same task was interrupted in the same cluster. */
    public boolean isSet() {
        try {
            JsonNode content = JsonFile.read(file);
            boolean known = content.path("nodes").valueStream().map(JsonNode::asText).anyMatch(nodes::contains);
            return known && content.path("task").asText().equals(task);
        } catch (IOException _) {
            return false;
        }
    }

    /** Why it is unknown whether a restoration was interrupted; empty if it is known. */
    public Optional<String> damage() {
        try {
            if (Files.exists(file)) {
                JsonFile.read(file);
            }
            return Optional.empty();
        } catch (IOException damage) {
            return Optional.of(Reason.of(damage));
        }
    }

    public void set() {
        try {
            JsonFile.write(file, Map.of("task", task, "nodes", nodes));
        } catch (IOException _) {
            // the backup may be on a medium that cannot be written
        }
    }

    public void remove() {
        try {
            Files.deleteIfExists(file);
        } catch (IOException _) {
            // it could not be written either
        }
    }
}
