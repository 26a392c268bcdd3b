package io.granary.gossip.simulation;

import io.granary.gossip.Output;
import io.granary.gossip.nodesfile.NodesFile;
import java.nio.charset.StandardCharsets;
import java.util.random.RandomGenerator;

/**
 * The nodes file of one node, on a disk with delays. When the node loses power, synced data stays, and data that was not synced may be
 * lost.
 */
final class SimulatedDisk {

    /** Gets the result of a save. {@code failure} is null if the file is safely on disk. */
    @FunctionalInterface
    interface Outcome {
        void of(long generation, String failure);
    }

    private record Save(long generation, String text, boolean synced, Outcome outcome) {}

    private final Timeline timeline;
    private final RandomGenerator random;
    private long latencyMsMax = 20;
    private boolean full;
    private String durable;
    private String parsedText;
    private NodesFile parsed;
    /** The text that was written but not synced; null if there is none. */
    private String written;
    private boolean owed;
    private boolean replaced;
    private Save writing;
    private Save waiting;
    private int powerCuts;

    SimulatedDisk(Timeline timeline, RandomGenerator random) {
        this.timeline = timeline;
        this.random = random;
    }

    /** Sets the longest duration of later saves. */
    void latency(long msMax) {
        latencyMsMax = msMax;
    }

    /** Sets whether later saves fail. */
    void full(boolean isFull) {
        full = isFull;
    }

    /** The file that a starting node finds; null if there is none. */
    byte[] content() {
        return durable == null ? null : durable.getBytes(StandardCharsets.UTF_8);
    }

    /** As {@link #content()}, which must exist. Invariants ask for each pledge, so each version is parsed only once. */
    NodesFile file() {
        if (!durable.equals(parsedText)) {
            parsed = ((NodesFile.Loaded) NodesFile.load(content(), null)).file();
            parsedText = durable;
        }
        return parsed;
    }

    /** An operator replaces the file. */
    void content(String text) {
        durable = text;
        replaced = true;
    }

    boolean wasReplaced() {
        return replaced;
    }

    void save(Output.Save wanted, Outcome outcome) {
        boolean synced = wanted.synced() || waiting != null && waiting.synced();
        Save save = new Save(wanted.generation(), wanted.text(), synced, outcome);
        if (writing != null) {
            waiting = save;
        } else {
            begin(save);
        }
    }

    private void begin(Save save) {
        writing = save;
        int cuts = powerCuts;
        timeline.in(isSynced(save) ? 1 + random.nextLong(latencyMsMax) : 1, () -> {
            if (cuts == powerCuts) {
                end();
            }
        });
    }

    private boolean isSynced(Save save) {
        return save.synced() || owed;
    }

    private void end() {
        Save save = writing;
        writing = null;
        boolean synced = isSynced(save);
        owed = full && synced;
        if (!full && synced) {
            durable = save.text();
            written = null;
        } else if (!full) {
            written = save.text();
        }
        if (waiting != null) {
            Save next = waiting;
            waiting = null;
            begin(next);
        }
        save.outcome().of(save.generation(), full ? "No space left on device" : null);
    }

    /** The node loses power. A pending save may have reached the disk, but the node never gets its result. */
    void powerCut() {
        powerCuts++;
        if (written != null && random.nextBoolean()) {
            durable = written;
        }
        written = null;
        owed = false;
        if (writing != null && !full && random.nextBoolean()) {
            durable = writing.text();
        }
        writing = null;
        waiting = null;
    }
}
