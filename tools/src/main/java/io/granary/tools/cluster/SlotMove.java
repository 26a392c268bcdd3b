package io.granary.tools.cluster;

import io.granary.resp.Frame;
import io.granary.resp.Frame.ErrorFrame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.ErrorText;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Moves slots from one primary to another key by key, between nodes of any kind.
 *
 * <p>The slot becomes IMPORTING on the target and MIGRATING on the source. Then the source sends the keys, and at last the target
 * becomes the owner. The target is the first node that gets SETSLOT NODE: if it failed after another node had got the command,
 * the slot would have no owner. An interrupted move leaves an open slot with each key on exactly one side. The same move, when
 * repeated, continues there.
 */
public final class SlotMove {

    /**
     * After this many batches in a row without a single existing key, the move fails. Until then, the keys are assumed to have
     * just expired.
     */
    private static final int VANISHED_MAX = 1000;
    /** After so many keys with two values, the other keys of the slot stay where they are. */
    private static final int CONFLICTS_MAX = 1000;

    private final Links links;
    private final List<NodeReport> primaries;
    private final Style style;

    /**
     * How keys are sent.
     *
     * @param timeoutMs how long the source waits for the target
     * @param pipeline how many keys are sent at once
     * @param replace whether an existing key of the target may be overwritten with a different value
     */
    public record Style(int timeoutMs, int pipeline, boolean replace) {
        public static final Style USUAL = new Style(60_000, 10, false);
    }

    /** @param links connections whose timeout is at least {@code style.timeoutMs} */
    public SlotMove(Links links, Survey survey, Style style) {
        this.links = links;
        this.primaries = survey.primaries();
        this.style = style;
    }

    /** Moves one slot, or continues an interrupted move. Returns the number of keys sent. */
    public long move(int slot, NodeReport source, NodeReport target) throws IOException {
        Databases.requireAt(target, at(target), source, at(source));
        setSlot(target, slot, "IMPORTING", source.id());
        setSlot(source, slot, "MIGRATING", target.id());
        long keys = moveKeys(slot, source, target);
        ConfigEpochs.awaitKnown(source, at(source), target, at(target));
        assign(slot, source, target);
        return keys;
    }

    /** Sends the keys of a MIGRATING slot from its owner to the node that imports it. */
    public long moveKeys(int slot, NodeReport source, NodeReport target) throws IOException {
        return moveKeys(slot, new Ends(source, target, false));
    }

    /** Sends the keys of a slot to its owner, from a node on which it is IMPORTING. */
    void returnKeys(int slot, NodeReport holder, NodeReport owner) throws IOException {
        moveKeys(slot, new Ends(holder, owner, true));
    }

    /** @param targetServes whether clients use the target's copy of a key that both nodes have */
    private record Ends(NodeReport source, NodeReport target, boolean targetServes) {}

    private long moveKeys(int slot, Ends ends) throws IOException {
        long moved = 0;
        for (int database : Databases.toMove(at(ends.source))) {
            Set<String> conflicts = new LinkedHashSet<>();
            moved += moveKeys(slot, database, ends, conflicts);
            if (!conflicts.isEmpty()) {
                throw new IOException(ends.source.address() + " and " + ends.target.address() + " have different values of "
                        + String.join(", ", conflicts) + "; remove the wrong one, or let --replace prefer the one of "
                        + ends.source.address());
            }
        }
        return moved;
    }

    private Databases.Node at(NodeReport node) {
        return commands -> links.callAll(node.address(), commands);
    }

    /** Runs one command in a database and returns its reply. Throws an error reply as an exception. */
    private Frame call(NodeReport node, int database, Object... words) throws IOException {
        return ErrorReply.check(Databases.callAllIn(database, at(node), List.<Object[]>of(words)).getFirst());
    }

    private List<Frame> keysIn(int slot, int database, NodeReport node, Set<String> except) throws IOException {
        try {
            return call(node, database, "CLUSTER", "GETKEYSINSLOT", slot, (long) style.pipeline + except.size()).items().stream()
                    .filter(key -> !except.contains(key.text())).toList();
        } catch (ErrorReply refused) {
            throw new IOException("node " + node.address() + " refuses CLUSTER GETKEYSINSLOT: " + refused.getMessage(), refused);
        }
    }

    /** @param conflicts gets the keys that stay, because the target has another value */
    private long moveKeys(int slot, int database, Ends ends, Set<String> conflicts) throws IOException {
        long moved = 0;
        int vanished = 0;
        while (vanished < VANISHED_MAX) {
            List<Frame> keys = keysIn(slot, database, ends.source, conflicts);
            if (keys.isEmpty() || conflicts.size() >= CONFLICTS_MAX) {
                return moved;
            }
            if (send(keys, database, ends, conflicts)) {
                moved += keys.size();
                vanished = 0;
            } else {
                vanished++;
            }
        }
        throw new IOException("slot " + slot + " of " + ends.source.address() + " does not get empty");
    }

    private void assign(int slot, NodeReport source, NodeReport target) throws IOException {
        setSlot(target, slot, "NODE", target.id());
        OwnerMessages.await(source, at(source), target, List.of(slot));
        try {
            links.call(source, "CLUSTER", "SETSLOT", slot, "NODE", target.id());
        } catch (ErrorReply refused) {
            if (!refused.says(ErrorText.SETSLOT_AT_REPLICA)) {
                throw new IOException("node " + source.address() + ": " + refused.getMessage(), refused);
            }
        }
        for (NodeReport other : primaries) {
            if (!other.id().equals(source.id()) && !other.id().equals(target.id()) && !OwnerMessages.areNeededBy(other)) {
                tell(other, slot, target);
            }
        }
    }

    /** Tells another primary the new owner at once, which saves clients redirects. After a failure, gossip tells it later. */
    private void tell(NodeReport other, int slot, NodeReport owner) {
        try {
            links.call(other, "CLUSTER", "SETSLOT", slot, "NODE", owner.id());
        } catch (IOException _) {
            // The primary learns of the new owner by gossip.
        }
    }

    private void setSlot(NodeReport node, int slot, String state, String id) throws IOException {
        try {
            call(node, 0, "CLUSTER", "SETSLOT", slot, state, id);
        } catch (ErrorReply refused) {
            throw new IOException("node " + node.address() + " refuses CLUSTER SETSLOT: " + refused.getMessage(), refused);
        }
    }

    /** Returns whether this was a step forward. */
    private boolean send(List<Frame> keys, int database, Ends ends, Set<String> conflicts) throws IOException {
        try {
            return migrate(keys, database, ends, style.replace);
        } catch (ErrorReply refused) {
            if (!refused.isOfTarget("BUSYKEY")) {
                String problem = "node " + ends.source.address() + " cannot send to " + ends.target.address() + ": " + refused.getMessage();
                // The keys have the format of a newer server, or the target is full. Other codes, such as LOADING, are temporary.
                throw refused.isOfTarget("ERR", "OOM")
                        ? new KeysRejectedException(problem, refused) : new IOException(problem, refused);
            }
        }
        DoubleKeys doubles = DoubleKeys.among(keys, database, ends.source, ends.target, links.access());
        doubles.different().forEach(key -> conflicts.add(key.text()));
        for (Frame key : doubles.equal()) {
            keepServedCopy(key, database, ends);
        }
        return !doubles.equal().isEmpty() || !doubles.different().isEmpty();
    }

    /** A client may have changed that copy since the comparison. */
    private void keepServedCopy(Frame key, int database, Ends ends) throws IOException {
        if (!ends.targetServes) {
            migrate(List.of(key), database, ends, true);
            return;
        }
        List<Object[]> deletion = List.of(new Object[] {"ASKING"}, new Object[] {"DEL", ((Frame.Bulk) key).bytes()});
        if (Databases.callAllIn(database, at(ends.source), deletion).getLast() instanceof ErrorFrame(String message)) {
            throw new IOException("node " + ends.source.address() + " refuses DEL: " + message, new ErrorReply(message));
        }
    }

    private boolean migrate(List<Frame> keys, int database, Ends ends, boolean replace) throws IOException {
        Object[] request = migration(keys, database, ends.source, ends.target, style.timeoutMs, replace, links.access());
        return !call(ends.source, database, request).text().equals("NOKEY");
    }

    /** A request for MIGRATE, with which the source sends keys to the target. */
    public static Object[] migration(
            List<Frame> keys, int database, NodeReport source, NodeReport target, int timeoutMs, boolean replace, Access access) {
        Address address = asSeenBy(source, target);
        List<Object> words = new ArrayList<>(List.of("MIGRATE", address.host(), address.port(), "", database, timeoutMs));
        if (replace) {
            words.add("REPLACE");
        }
        words.addAll(authentication(access));
        words.add("KEYS");
        keys.forEach(key -> words.add(((Frame.Bulk) key).bytes()));
        return words.toArray();
    }

    /** The arguments of MIGRATE with which a source authenticates at a target. */
    private static List<String> authentication(Access access) {
        if (access.password() == null) {
            return List.of();
        }
        return access.user() == null ? List.of("AUTH", access.password())
                : List.of("AUTH2", access.user(), access.password());
    }

    /** The address at which the source reaches the target. It may differ from the address that the tool uses. */
    private static Address asSeenBy(NodeReport source, NodeReport target) {
        return source.known().stream().filter(entry -> entry.id().equals(target.id()) && entry.address() != null)
                .map(NodeEntry::address).findFirst().orElse(target.address());
    }
}
