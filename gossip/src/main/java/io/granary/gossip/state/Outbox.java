package io.granary.gossip.state;

import io.granary.gossip.Output;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The outputs of the state machine in order, including those that wait for a save. If a vote were sent before it is on disk, this node
 * could vote a second time after a crash. Likewise, an operator relies on a change after the reply OK. Votes and replies therefore wait
 * here until the driver reports that the save is complete. Heartbeats never wait. Saves are numbered by their <em>generation</em>.
 */
public final class Outbox {

    /** The delay before a new attempt after a failed save. */
    private static final long RETRY_MS = 1000;

    /** A change that was written but not synced is synced after this time at the latest. */
    private static final long WRITTEN_MS = 1000;

    private record Waiting(Output output, BooleanSupplier wanted) {}

    private record Held(long generation, List<Waiting> outputs) {}

    private final List<Output> outputs = new ArrayList<>();
    private final List<Output> last = new ArrayList<>();
    private List<Waiting> afterSave = new ArrayList<>();
    private final Deque<Held> held = new ArrayDeque<>();
    private long generation;
    private long savedGeneration;
    private boolean saveNow;
    private boolean writeNow;
    private boolean saveSoon;

    /** Whether a save without fsync has happened since the last one with fsync. */
    private boolean written;

    private long tickMs;
    private long syncedMs;
    private @Nullable String failure;
    private long retryMs;

    public void add(Output output) {
        outputs.add(output);
    }

    public void log(Output.Level level, String text) {
        outputs.add(new Output.Log(level, text));
    }

    /** Adds an output after all others of this input, so that its receiver sees the updated view. */
    public void addLast(Output output) {
        last.add(output);
    }

    /** Holds back an output until all changes so far are stored, each as safely as was requested for it. */
    public void afterSave(Output output) {
        afterSave.add(new Waiting(output, () -> true));
    }

    /** Like {@link #afterSave(Output)}, but drops the output if it is obsolete by then. */
    public void afterSave(Output output, BooleanSupplier wanted) {
        afterSave.add(new Waiting(output, wanted));
    }

    /** Requests a synced save at once, for a change that must survive a power failure: an epoch, a vote, the owner of a slot. */
    void save() {
        saveNow = true;
    }

    /** Requests a save at once, for a change that must survive a crash of the process. It is synced within about a second. */
    void write() {
        writeNow = true;
        written = true;
    }

    /** Requests a save with the next tick, for a change that this node would learn again: an address, a flag. */
    void saveSoon() {
        saveSoon = true;
    }

    /** Saves all pending changes at once. Returns the generation after which all changes so far survive a power failure. */
    public long saveAll() {
        saveNow |= saveSoon || written;
        return saveNow ? nextGeneration() : generation;
    }

    /** The generation of the save that will contain the changes of this input. */
    public long nextGeneration() {
        return generation + 1;
    }

    public boolean isStored(long one) {
        return savedGeneration >= one;
    }

    /** The generation of the last save. */
    public long generation() {
        return generation;
    }

    /** Why the last save failed; null if it succeeded. After a failed save this node must not vote or confirm. */
    public @Nullable String failure() {
        return failure;
    }

    public void tick(long nowMs) {
        tickMs = nowMs;
        saveNow |= saveSoon || (written && nowMs - syncedMs >= WRITTEN_MS) || (failure != null && nowMs >= retryMs);
        retryMs = saveNow ? nowMs + RETRY_MS : retryMs;
    }

    public void saved(long stored) {
        savedGeneration = Math.max(savedGeneration, stored);
        failure = null;
        while (!held.isEmpty() && held.peek().generation <= savedGeneration) {
            release(held.remove().outputs);
        }
    }

    private void release(List<Waiting> waited) {
        for (Waiting waiting : waited) {
            if (waiting.wanted.getAsBoolean()) {
                outputs.add(waiting.output);
            }
        }
    }

    public void saveFailed(long failed, String reason, long nowMs) {
        if (failure == null) {
            log(Output.Level.WARNING, "Can't store the nodes file: " + reason
                    + ". Until it can be stored, this node grants no votes and accepts no changes of the cluster.");
        }
        failure = reason;
        retryMs = nowMs + RETRY_MS;
        while (!held.isEmpty() && held.peek().generation <= failed) {
            refuse(held.remove().outputs);
        }
    }

    private void refuse(List<Waiting> waited) {
        for (Waiting waiting : waited) {
            if (waiting.output instanceof Output.Answer answer) {
                outputs.add(new Output.Answer(answer.number(), null, saveError()));
            }
        }
    }

    public String saveError() {
        return "ERR error saving the cluster node config: " + failure;
    }

    /**
     * Returns all outputs of this input. A save, if one is due, comes first, so that the disk works while the driver handles
     * the rest.
     */
    public List<Output> drain(Supplier<String> nodesFile) {
        List<Output> drained = new ArrayList<>();
        if (saveNow || writeNow) {
            generation++;
            drained.add(new Output.Save(generation, nodesFile.get(), saveNow));
            saveSoon &= !saveNow;
            written &= !saveNow;
            syncedMs = saveNow ? tickMs : syncedMs;
            saveNow = false;
            writeNow = false;
        }
        outputs.addAll(last);
        last.clear();
        if (!afterSave.isEmpty()) {
            if (failure != null) {
                refuse(afterSave);
            } else if (generation > savedGeneration) {
                held.add(new Held(generation, afterSave));
            } else {
                release(afterSave);
            }
            afterSave = new ArrayList<>();
        }
        drained.addAll(outputs);
        outputs.clear();
        return drained;
    }
}
