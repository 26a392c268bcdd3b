package io.granary.tools.cluster;

import io.granary.resp.Frame;
import io.granary.resp.Frame.ErrorFrame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.ErrorReply;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Moves slots from one primary to another key by key, between nodes of any kind.
 *
 * <p>The slot becomes IMPORTING on the target and MIGRATING on the source. Then the source sends the keys, and at last the target
 * becomes the owner. The target is the first node that gets SETSLOT NODE: if it failed after another node had got the command,
 * the slot would have no owner. An interrupted move leaves an open slot with each key on exactly one side. The same move, when
 * repeated, continues there.
 */
public final class SlotMove {

    /** The error of a source that has lost its last slot and already become a replica of the target. */
    private static final String FOLLOWS_ALREADY = "ERR Please use SETSLOT only with masters";
    /**
     * After this many batches in a row without a single existing key, the move fails. Until then, the keys are assumed to have
     * just expired.
     */
    private static final int VANISHED_MAX = 1000;
    private static final String MISSING = "0".repeat(40);
    /**
     * The errors of a source whose target refuses the keys permanently: their format is that of a newer server, or the target's
     * memory is full. Other error codes report a temporary state, such as LOADING.
     */
    private static final Pattern REJECTION = Pattern.compile("Target instance replied with error: (ERR|OOM) ");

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

    /**
     * Sends the keys of a slot, but does not change its owner. The slot must be MIGRATING or IMPORTING on the source. The
     * target must own the slot or be importing it.
     */
    public long moveKeys(int slot, NodeReport source, NodeReport target) throws IOException {
        long moved = 0;
        for (int database : Databases.toMove(at(source))) {
            moved += moveKeys(slot, database, source, target);
        }
        return moved;
    }

    private Databases.Node at(NodeReport node) {
        return commands -> links.callAll(node.address(), commands);
    }

    /** Runs one command in a database and returns its reply. Throws an error reply as an exception. */
    private Frame call(NodeReport node, int database, Object... words) throws IOException {
        Frame reply = Databases.callAllIn(database, at(node), List.<Object[]>of(words)).getFirst();
        if (reply instanceof ErrorFrame(String message)) {
            throw new ErrorReply(message);
        }
        return reply;
    }

    private List<Frame> keysIn(int slot, int database, NodeReport node) throws IOException {
        try {
            return call(node, database, "CLUSTER", "GETKEYSINSLOT", slot, style.pipeline).items();
        } catch (ErrorReply refused) {
            throw new IOException("node " + node.address() + " refuses CLUSTER GETKEYSINSLOT: " + refused.getMessage(), refused);
        }
    }

    private long moveKeys(int slot, int database, NodeReport source, NodeReport target) throws IOException {
        long moved = 0;
        int vanished = 0;
        while (vanished < VANISHED_MAX) {
            List<Frame> keys = keysIn(slot, database, source);
            if (keys.isEmpty()) {
                return moved;
            }
            if (send(keys, database, source, target)) {
                moved += keys.size();
                vanished = 0;
            } else {
                vanished++;
            }
        }
        throw new IOException("slot " + slot + " of " + source.address() + " does not get empty");
    }

    private void assign(int slot, NodeReport source, NodeReport target) throws IOException {
        setSlot(target, slot, "NODE", target.id());
        OwnerMessages.await(source, at(source), target, List.of(slot));
        try {
            links.call(source, "CLUSTER", "SETSLOT", slot, "NODE", target.id());
        } catch (ErrorReply refused) {
            if (!refused.getMessage().startsWith(FOLLOWS_ALREADY)) {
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

    /** Whether there was anything to send. */
    private boolean send(List<Frame> keys, int database, NodeReport source, NodeReport target) throws IOException {
        try {
            return migrate(keys, database, source, target, style.replace);
        } catch (ErrorReply refused) {
            if (!refused.getMessage().contains("BUSYKEY")) {
                String problem = "node " + source.address() + " cannot send to " + target.address() + ": " + refused.getMessage();
                throw REJECTION.matcher(refused.getMessage()).find()
                        ? new KeysRejectedException(problem, refused) : new IOException(problem, refused);
            }
            requireSame(keys, database, source, target);
            return migrate(keys, database, source, target, true);
        }
    }

    private boolean migrate(List<Frame> keys, int database, NodeReport source, NodeReport target, boolean replace)
            throws IOException {
        Object[] request = migration(keys, database, source, target, style.timeoutMs, replace, links.access());
        return !call(source, database, request).text().equals("NOKEY");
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

    /** Requires that keys which exist on both nodes have the same values. Then overwriting them loses nothing. */
    private void requireSame(List<Frame> keys, int database, NodeReport source, NodeReport target) throws IOException {
        List<String> here = digests(keys, database, source);
        List<String> there = digests(keys, database, target);
        List<String> different = new ArrayList<>();
        for (int i = 0; i < keys.size(); i++) {
            if (!there.get(i).equals(MISSING) && !here.get(i).equals(MISSING) && !here.get(i).equals(there.get(i))) {
                different.add(keys.get(i).text());
            }
        }
        if (!different.isEmpty()) {
            throw new IOException(source.address() + " and " + target.address() + " have different values of "
                    + String.join(", ", different) + "; remove the wrong one, or let --replace prefer the one of "
                    + source.address());
        }
    }

    private List<String> digests(List<Frame> keys, int database, NodeReport node) throws IOException {
        List<Object> words = new ArrayList<>(List.of("DEBUG", "DIGEST-VALUE"));
        keys.forEach(key -> words.add(key.text().getBytes(StandardCharsets.ISO_8859_1)));
        try {
            return call(node, database, words.toArray()).items().stream().map(Frame::text).toList();
        } catch (ErrorReply refused) {
            throw new IOException("the target has keys of the slot already, and " + node.address()
                    + " does not let their values be compared (" + refused.getMessage() + "); --replace overwrites them",
                    refused);
        }
    }
}
