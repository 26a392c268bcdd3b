package io.granary.node.shared;

import io.granary.node.config.BadValueException;
import io.granary.node.config.Configuration;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.log.NodeLog;
import io.granary.node.network.Login;
import io.granary.node.shared.SharedState.Change;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Changes the settings of this node: for its clients, whose changes the other nodes get, and for the other nodes. */
public final class SharedSettings {

    static final String USER = "masteruser";
    static final String PASSWORD = "masterauth";
    static final String REQUIRED = "requirepass";

    private final Sharing sharing;
    private final Configuration configuration;
    private final SharedUsers users;
    private final TravellingNames travelling;
    private final BooleanSupplier loading;
    private final NodeLog log;
    private final List<String> refusals = new CopyOnWriteArrayList<>();
    private String applied = "";

    SharedSettings(
            Sharing sharing, Configuration configuration, SharedUsers users, TravellingNames travelling, BooleanSupplier loading,
            NodeLog log) {
        this.sharing = sharing;
        this.configuration = configuration;
        this.users = users;
        this.travelling = travelling;
        this.loading = loading;
        this.log = log;
    }

    /**
     * CONFIG SET.
     *
     * @param local whether the client sits on this machine
     */
    public synchronized void set(NodeCall call, List<String> namesAndValues, boolean local) throws BadValueException {
        apply();
        Login before = Login.of(configuration);
        List<String> names = names(namesAndValues);
        travelling.requireOwn(call, SharedKind.SETTING, names);
        if (names.contains(REQUIRED)) {
            synchronized (users) {
                configuration.set(namesAndValues, local);
                users.passwordChanged(call);
            }
        } else {
            configuration.set(namesAndValues, local);
        }
        Map<String, Change> changes = new TreeMap<>();
        for (String name : names) {
            if (SharedDirectives.OF_CLUSTER.contains(name)) {
                changes.put(name, new Change(name, List.of(value(name))));
            }
        }
        if (changes.containsKey(USER) || changes.containsKey(PASSWORD)) {
            changes.put(PASSWORD, new Change(PASSWORD, withFormer(before)));
        }
        if (!changes.isEmpty()) {
            sharing.record(call, SharedKind.SETTING, List.copyOf(changes.values()));
        }
    }

    private List<String> names(List<String> namesAndValues) {
        List<String> names = new ArrayList<>();
        for (int i = 0; i < namesAndValues.size(); i += 2) {
            String name = configuration.canonicalName(namesAndValues.get(i));
            names.add(name == null ? "" : name);
        }
        return names;
    }

    private String value(String name) {
        String value = configuration.rawValue(name);
        return value == null ? "" : value;
    }

    /** The value of {@code masterauth}, and with what the nodes have logged in before. */
    private List<String> withFormer(Login before) {
        List<Login> former = new ArrayList<>(List.of(before));
        former.addAll(FormerLogins.in(sharing.document().find(SharedKind.SETTING, PASSWORD)));
        return FormerLogins.content(Login.of(configuration), former);
    }

    /** Whether the present value of a setting is in the document, from which the node takes it again after a restart. */
    public boolean isShared(String name) {
        SharedEntry entry = sharing.shares(SharedKind.SETTING) ? sharing.document().find(SharedKind.SETTING, name) : null;
        return entry != null && value(name).equals(value(entry));
    }

    /** Gives the node the settings of the document. Not for a thread that holds locks of slots. */
    synchronized void apply() {
        SharedDocument document = sharing.document();
        if (!sharing.shares(SharedKind.SETTING) || document.version().equals(applied)) {
            return;
        }
        refusals.clear();
        boolean complete = true;
        for (SharedEntry entry : document.entries(SharedKind.SETTING)) {
            String value = value(entry);
            if (value != null && configuration.isChange(entry.name(), value)) {
                complete &= set(entry.name(), value);
            }
        }
        applied = complete ? document.version() : "";
    }

    /** The value that an entry gives to a node; null for an entry that does not concern this version. */
    static @Nullable String value(SharedEntry entry) {
        return entry.isDeleted() || !SharedDirectives.OF_CLUSTER.contains(entry.name()) ? null : entry.content().getFirst();
    }

    /** Returns false if this has to be done later. */
    private boolean set(String name, String value) {
        List<String> change = List.of(name, SharedValue.change(name, configuration.rawValue(name), value));
        if (loading.getAsBoolean() && configuration.anyKeptWhileLoading(change)) {
            return false;
        }
        try {
            configuration.set(change, true);
            if (name.equals(REQUIRED)) {
                users.renew();
            }
        } catch (BadValueException refused) {
            log.warning("The shared value of " + name + " does not apply on this node: " + refused.getMessage());
            refusals.add("cannot use the shared value of " + name + " (" + refused.getMessage() + ")");
        }
        return true;
    }

    /** What of the document does not apply on this node, as causes of problems. */
    List<String> refusals() {
        return refusals;
    }
}
