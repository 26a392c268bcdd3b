package io.granary.node.shared;

import io.granary.node.dispatch.NodeCall;
import io.granary.node.scripting.Functions;
import io.granary.node.scripting.LibraryChanges;
import io.granary.node.scripting.LibraryUpdate;
import io.granary.node.scripting.LibraryUpdate.Wanted;
import io.granary.node.shared.SharedState.Change;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;

/**
 * Keeps the libraries of functions equal on all primaries. Replicas get them from their primary, with the data. Clients and this class
 * change the libraries while the locks of all slots are held, and so does the document.
 */
final class SharedLibraries implements LibraryChanges {

    private final Sharing sharing;
    private final Functions functions;
    private final LibraryUpdate update;
    private final BooleanSupplier replica;
    /** The libraries whose latest change a client has made on this node, since its start. */
    private final Set<String> changedHere = ConcurrentHashMap.newKeySet();
    private String applied = "";
    private volatile boolean renewed;

    SharedLibraries(Sharing sharing, Functions functions, LibraryUpdate update, BooleanSupplier replica) {
        this.sharing = sharing;
        this.functions = functions;
        this.update = update;
        this.replica = replica;
    }

    @Override
    public void changed(NodeCall call, Collection<String> libraries) {
        if (sharing.records(call, SharedKind.LIBRARY)) {
            sharing.record(call, SharedKind.LIBRARY, libraries.stream().map(this::change).toList());
            // second, because apply removes names that the document lacks
            changedHere.addAll(libraries);
        }
    }

    private Change change(String library) {
        byte[] code = functions.code(library);
        return new Change(library, code == null ? List.of() : List.of(new String(code, StandardCharsets.ISO_8859_1)));
    }

    @Override
    public boolean isFromOthers(String library) {
        return sharing.shares(SharedKind.LIBRARY) && !changedHere.contains(library)
                && sharing.document().find(SharedKind.LIBRARY, library) != null;
    }

    /** Applies the document again the next time. From any thread, also with locks of slots. */
    void renew() {
        renewed = true;
    }

    /** Gives this node the libraries of the document if it is a primary. Not for an event loop. */
    synchronized void apply() throws InterruptedException {
        while (sharing.shares(SharedKind.LIBRARY) && !replica.getAsBoolean()) {
            if (renewed) {
                renewed = false;
                applied = "";
            }
            SharedDocument document = sharing.document();
            if (document.version().equals(applied)) {
                return;
            }
            List<Wanted> latestFirst = document.entries(SharedKind.LIBRARY).stream()
                    .sorted(Comparator.comparing(SharedEntry::stamp).reversed()).map(SharedLibraries::wanted).toList();
            BooleanSupplier valid = () -> !replica.getAsBoolean() && sharing.document().version().equals(document.version());
            if (update.run(latestFirst, valid, changedHere::removeAll)) {
                // a client may have added a library meanwhile
                changedHere.removeIf(library -> sharing.document().find(SharedKind.LIBRARY, library) == null);
                applied = document.version();
            }
        }
    }

    private static Wanted wanted(SharedEntry entry) {
        return new Wanted(entry.name(), entry.isDeleted() ? null
                : entry.content().getFirst().getBytes(StandardCharsets.ISO_8859_1));
    }

    List<String> refusals() {
        return update.refusals();
    }
}
