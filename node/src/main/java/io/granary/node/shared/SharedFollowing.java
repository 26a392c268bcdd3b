package io.granary.node.shared;

import io.granary.node.shared.SharedState.Change;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** What the document says of the server or the site that the cluster follows. The package {@code following} knows what the entries mean. */
public final class SharedFollowing {

    private final Sharing sharing;
    private final SharedNodes nodes;
    private Consumer<Map<String, List<String>>> listener = _ -> { };
    private Consumer<Boolean> onBehind = _ -> { };
    private boolean behind;
    private Map<String, List<String>> applied = Map.of();

    SharedFollowing(Sharing sharing, SharedNodes nodes) {
        this.sharing = sharing;
        this.nodes = nodes;
    }

    /** Sets what is told of the entries, at once and after each change. Not on a thread that holds locks of slots. */
    public synchronized void onChange(Consumer<Map<String, List<String>>> told) {
        listener = told;
        applied = Map.of();
        apply();
    }

    /** Sets what is told whether this node has become a primary with a document that lacks changes of other nodes. */
    public synchronized void onBehind(Consumer<Boolean> told) {
        onBehind = told;
    }

    /** This node has become a primary, and serves no client as one yet. Not on a thread that holds locks of slots. */
    synchronized void promoted() {
        if (!applied.isEmpty()) {
            nodes.promoted();
            apply();
        }
    }

    /** The words of each entry, by its name. */
    public Map<String, List<String>> entries() {
        return sharing.isOn() ? sharing.document().contents(SharedKind.FOLLOWING) : Map.of();
    }

    /**
     * Changes entries for all nodes at once, and applies them here. No words delete an entry. Not for an event loop.
     *
     * @throws io.granary.slots.command.CommandException if this node cannot save the change
     */
    public void set(Map<String, List<String>> changes) {
        try {
            sharing.record(SharedKind.FOLLOWING,
                    new TreeMap<>(changes).entrySet().stream().map(entry -> new Change(entry.getKey(), entry.getValue())).toList());
        } finally {
            apply();
        }
    }

    /** Names the content of the whole document. */
    public String version() {
        return sharing.document().version();
    }

    /** Whether all nodes that can be reached have the present entries. */
    public boolean isKnownToAll() {
        return nodes.allHave(sharing.document());
    }

    /** Tells the listener if the entries have changed. */
    synchronized void apply() {
        // asked first and told last, so that the listener has the missing changes by then
        boolean lacksChanges = nodes.isBehind();
        Map<String, List<String>> entries = entries();
        if (!entries.equals(applied)) {
            listener.accept(entries);
            applied = entries;
        }
        if (behind != lacksChanges) {
            behind = lacksChanges;
            onBehind.accept(behind);
        }
    }
}
