package io.granary.tools.trial;

import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The cluster client of the trials. It follows MOVED and ASK, and repeats a request for no other reason. For one thread. */
final class RoutingClient implements AutoCloseable {

    private static final int REDIRECTIONS_MAX = 8;

    private final List<Address> nodes;
    private final Access access;
    private final Map<Address, Connection> connections = new HashMap<>();
    /** The owners of slots, as far as redirections have named them. */
    private final Map<Integer, Address> owners = new HashMap<>();
    private int failures;
    private int asked;
    /** The node that has got the last request. */
    private @Nullable Address last;
    private boolean mayHaveRun;

    /** @param nodes may change meanwhile. A request for a slot without a known owner goes to the first one, and after each failure to the next */
    RoutingClient(List<Address> nodes, Access access) {
        this.nodes = nodes;
        this.access = access;
    }

    /** Sends a request to the node that serves the key. An error becomes an {@link ErrorReply}; so does the last of too many redirections. */
    Frame call(String key, Object... request) throws IOException {
        int slot = Slot.of(key.getBytes(StandardCharsets.ISO_8859_1));
        Address at = owners.containsKey(slot) ? owners.get(slot) : anyNode();
        boolean asking = false;
        for (int i = 0; ; i++) {
            try {
                return send(at, asking, request);
            } catch (ErrorReply refusal) {
                mayHaveRun &= codeOf(refusal).equals("UNCONFIRMED");
                if (!isRedirection(refusal) || i == REDIRECTIONS_MAX) {
                    throw refusal;
                }
                at = Address.parse(refusal.getMessage().split(" ")[2]);
                asking = codeOf(refusal).equals("ASK");
                if (asking) {
                    asked++;
                } else {
                    owners.put(slot, at);
                }
            } catch (IOException failure) {
                forget(at);
                throw failure;
            }
        }
    }

    private Address anyNode() {
        List<Address> now = List.copyOf(nodes);
        return now.get(failures % now.size());
    }

    private Frame send(Address at, boolean asking, Object[] request) throws IOException {
        last = at;
        mayHaveRun = false;
        Connection connection = connections.get(at);
        if (connection == null) {
            connection = Connection.open(at, access);
            connections.put(at, connection);
        }
        if (asking) {
            connection.call("ASKING");
        }
        mayHaveRun = true;
        return connection.call(request);
    }

    /** False if the last call has certainly changed nothing: it was refused, or has reached no node. */
    boolean mayHaveRun() {
        return mayHaveRun;
    }

    /** Whether a replica confirms the last call in time. This call must have succeeded. */
    boolean isReplicated(int waitMs) {
        try {
            return !connections.get(last).text("WAIT", 1, waitMs).equals("0");
        } catch (ErrorReply _) {
            return false;   // the node has become a replica
        } catch (IOException _) {
            forget(last);
            return false;
        }
    }

    /** How often the client has followed ASK. */
    int asked() {
        return asked;
    }

    /** The first word of an error. */
    static String codeOf(ErrorReply error) {
        return error.getMessage().split(" ")[0];
    }

    static boolean isRedirection(ErrorReply error) {
        return codeOf(error).equals("MOVED") || codeOf(error).equals("ASK");
    }

    /** As other clients do, this one asks again for the owners of all slots of a node that has failed. */
    private void forget(Address node) {
        failures++;
        owners.values().removeIf(node::equals);
        Connection broken = connections.remove(node);
        try {
            if (broken != null) {
                broken.close();
            }
        } catch (IOException _) {
            // the connection is not used again, so an error does not matter
        }
    }

    @Override
    public void close() {
        List.copyOf(connections.keySet()).forEach(this::forget);
    }
}
