package io.granary.node.shared;

import io.granary.node.config.BadValueException;
import io.granary.node.config.Configuration;
import io.granary.node.config.Promise;
import io.granary.node.config.TextSetting;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.log.NodeLog;
import io.granary.node.process.StartFailure;
import io.granary.node.shared.SharedFile.Content;
import io.granary.node.shared.SharedState.Change;
import io.granary.node.system.Clock;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.DiskReason;
import io.granary.slots.command.Errors;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * What this node shares with its cluster: {@code cluster-shared}, and the document in its file. It is created before all parts of the
 * node that read settings, because the shared settings take precedence over those of the node's own file, unless
 * the operator has edited them there ({@link FileEdits}).
 */
public final class Sharing {

    private final boolean clustered;
    private final TextSetting parts;
    private final @Nullable Promise chosenPromise;
    private final Promise leastPromise;
    private final DefaultPromise defaultPromise = new DefaultPromise();
    private final SharedState state;
    private final FileEdits edits;
    private final @Nullable StartFailure failure;
    private volatile Runnable beforeChange = () -> { };
    private volatile Runnable onChange = () -> { };
    private volatile Runnable onNeed = () -> { };
    /** Whether any node of the cluster shares something, so that this one has to take part. */
    private volatile boolean needed;

    public Sharing(Configuration configuration, Disk disk, Clock clock, RandomGenerator random, NodeLog log) {
        clustered = configuration.flag("cluster-enabled").value();
        parts = configuration.text("cluster-shared");
        chosenPromise = !clustered || configuration.choice(Promise.DIRECTIVE).isChosen() ? configuration.promise() : null;
        leastPromise = clustered ? configuration.leastPromise() : Promise.OFF;
        SharedFile file = new SharedFile(disk, configuration.nodesFile());
        Content content = new Content(SharedDocument.EMPTY, true);
        SharedDocument changes = SharedDocument.EMPTY;
        StartFailure unreadable = null;
        if (clustered) {
            try {
                content = file.read();
                changes = file.changes();
            } catch (StartFailure reason) {
                unreadable = reason;
            }
        }
        failure = unreadable;
        state = new SharedState(file, content, changes, clock, random, log);
        needed = chosenPromise != Promise.OFF || leastPromise != Promise.OFF
                || content.document().entries().stream().anyMatch(Sharing::isAlwaysShared);
        edits = new FileEdits(configuration, file, state, clock, log, () -> onChange.run());
        if (clustered) {
            edits.read();
        }
        if (shares(SharedKind.SETTING)) {
            edits.recordSettings();
            preset(configuration, log);
        }
        if (clustered) {
            configuration.promise(SharedPromise.in(document(), this, defaultPromise.atStart(disk, configuration.nodesFile())), false);
        }
    }

    private void preset(Configuration configuration, NodeLog log) {
        for (SharedEntry entry : document().entries(SharedKind.SETTING)) {
            String value = SharedSettings.value(entry);
            if (value != null) {
                try {
                    configuration.preset(
                            entry.name(), SharedValue.change(entry.name(), configuration.rawValue(entry.name()), value));
                } catch (BadValueException refused) {
                    log.warning("The shared value of " + entry.name() + " does not apply on this node: " + refused.getMessage());
                }
            }
        }
    }

    /** Refuses to start if the file cannot be used: without its users, the node might let everybody in. */
    void requireFile() throws StartFailure {
        if (failure != null && isOn()) {
            throw failure;
        }
    }

    private static boolean isAlwaysShared(SharedEntry entry) {
        SharedKind kind = SharedKind.of(entry.kind());
        return kind != null && kind.isAlwaysShared();
    }

    /** Whether the node shares anything. */
    public boolean isOn() {
        return clustered && (needed || !parts.isEmpty());
    }

    /** Notes that the cluster has something that all nodes share, whatever {@code cluster-shared} says. */
    void need() {
        if (!needed) {
            needed = true;
            onNeed.run();
        }
    }

    /** Sets what is called when the node begins to share something although {@code cluster-shared} is empty. */
    void onNeed(Runnable begin) {
        onNeed = begin;
    }

    boolean shares(SharedKind kind) {
        return clustered
                && (kind.isAlwaysShared() || (!parts.isEmpty() && Arrays.asList(parts.raw().split(" ")).contains(kind.directive())));
    }

    /** The value of {@code cluster-promise} with which the node has started; null without such a line. */
    @Nullable Promise chosenPromise() {
        return chosenPromise;
    }

    /** The lower bound that the node's configuration file sets. */
    Promise leastPromise() {
        return leastPromise;
    }

    DefaultPromise defaultPromise() {
        return defaultPromise;
    }

    FileEdits edits() {
        return edits;
    }

    SharedState state() {
        return state;
    }

    SharedDocument document() {
        return state.document();
    }

    /**
     * Sets the listeners for changes that clients make.
     *
     * @param before notes whether this node knows others, because changes that were made before do not count in their cluster
     * @param after called when the change is in the file
     */
    void onChange(Runnable before, Runnable after) {
        beforeChange = before;
        onChange = after;
    }

    /** Whether a change of this call is one for the whole cluster. Changes from a file or a primary are not. */
    boolean records(NodeCall call, SharedKind kind) {
        return shares(kind) && !call.caller().trusted();
    }

    /** Notes changes that a client has made. The client gets its reply when they are on disk. */
    void record(NodeCall call, SharedKind kind, Collection<Change> changes) {
        if (records(call, kind)) {
            beforeChange.run();
            state.record(kind, changes);
            call.beforeReply(this::store);
        }
    }

    /** Notes changes that a client has asked for, when this node has done what belongs to them. Not for an event loop. */
    void record(SharedKind kind, Collection<Change> changes) {
        need();
        beforeChange.run();
        state.record(kind, changes);
        store();
    }

    /** As {@link SharedState#change}, and stores the change. Not for an event loop. */
    boolean change(SharedKind kind, String name, UnaryOperator<List<String>> change) {
        need();
        beforeChange.run();
        if (!state.change(kind, name, change)) {
            return false;
        }
        store();
        return true;
    }

    /** Saves the changes. Not for an event loop. */
    void store() {
        try {
            state.store();
        } catch (IOException reason) {
            throw Errors.err("The change applies on this node, but it cannot be saved for the cluster: " + DiskReason.of(reason));
        } finally {
            onChange.run();
        }
    }
}
