package io.granary.tools.backup;

import io.granary.resp.Frame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.NodeReport;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Loads function libraries into all primaries of a cluster. The files of a backup usually contain the same libraries. */
final class LibraryLoader {

    /** Learns that a primary has refused a library, and may end the restoration. */
    @FunctionalInterface
    interface Listener {
        void refused(String reason) throws IOException;
    }

    private final Collection<NodeReport> primaries;
    private final Access access;
    private final PresentKeys present;
    private final Listener listener;

    /** The code of each loaded library, as text with one character per byte. */
    private final Set<String> loaded = new HashSet<>();
    private final Set<String> refused = new HashSet<>();

    /** @param present what becomes of libraries of the same name */
    LibraryLoader(Collection<NodeReport> primaries, Access access, PresentKeys present, Listener listener) {
        this.listener = listener;
        this.primaries = primaries;
        this.access = access;
        this.present = present;
    }

    /** Loads a library unless it was already loaded from another file. Several threads may call this method. */
    synchronized void load(byte[] code) throws IOException {
        String text = new String(code, StandardCharsets.ISO_8859_1);
        if (loaded.contains(text) || refused.contains(text)) {
            return;
        }
        List<Object> request = new ArrayList<>(List.of("FUNCTION", "LOAD"));
        if (present == PresentKeys.REPLACED) {
            request.add("REPLACE");
        }
        request.add(code);
        for (NodeReport primary : primaries) {
            try (Connection connection = Connection.open(primary.address(), access)) {
                connection.call(request.toArray());
            } catch (ErrorReply refusal) {
                if (!has(primary, code)) {
                    listener.refused(primary.address() + " refused a library of functions: " + refusal.getMessage());
                    refused.add(text);
                    return;
                }
            }
        }
        loaded.add(text);
    }

    /** Whether a primary has the library already, for example from an interrupted restoration. */
    private boolean has(NodeReport primary, byte[] code) throws IOException {
        try (Connection connection = Connection.open(primary.address(), access)) {
            for (Frame library : connection.call("FUNCTION", "LIST", "WITHCODE").items()) {
                if (library.items().contains(new Frame.Bulk(code))) {
                    return true;
                }
            }
        }
        return false;
    }

    synchronized int count() {
        return loaded.size();
    }
}
