package io.granary.tools.move;

import io.granary.resp.Frame;
import io.granary.resp.Frame.ErrorFrame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorText;
import io.granary.tools.cluster.ConfigEpochs;
import io.granary.tools.cluster.Databases;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.Links;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.OwnerMessages;
import io.granary.tools.cluster.SlotMove;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * One connection to the source and one to the target of a move, for a handful of slots at a time. A lane sends the same commands
 * as {@link SlotMove}, in the same order, but for many slots at once. It leaves refused keys to {@link SlotMove}. The other
 * primaries learn of the new owner from the owner itself.
 */
final class Lane implements AutoCloseable {

    private static final int PATIENCE_MS = 10_000;
    /**
     * After this many rounds in which no key could be sent, the move fails. Until then, the listed keys are assumed to have
     * just expired.
     */
    private static final int VANISHED_MAX = 1000;

    private final MoveStyle style;
    private final NodeReport source;
    private final NodeReport target;
    private final Connection toSource;
    private final Connection toTarget;
    private final Links links;
    private final SlotMove slotBySlot;

    Lane(Access access, MoveStyle style, NodeReport source, NodeReport target, Survey survey) throws IOException {
        this.style = style;
        this.source = source;
        this.target = target;
        this.links = new Links(access);
        this.slotBySlot = new SlotMove(
                links, survey, new SlotMove.Style(style.timeoutMs(), style.pipeline(), style.replace()));
        this.toSource = Connection.open(source.address(), access);
        try {
            this.toTarget = Connection.open(target.address(), access);
        } catch (IOException failure) {
            toSource.close();
            throw failure;
        }
    }

    /** Moves slots of the source. Some of them may already be MIGRATING or IMPORTING. */
    void move(List<Integer> slots) throws IOException {
        setSlots(toTarget, target, slots, "IMPORTING", source.id());
        setSlots(toSource, source, slots, "MIGRATING", target.id());
        // a MIGRATING slot gets no new keys, so no other database can get keys in this slot
        for (int database : Databases.toMove(toSource::callAll)) {
            moveKeys(slots, database);
        }
        ConfigEpochs.awaitKnown(source, toSource::callAll, target, toTarget::callAll);
        setSlots(toTarget, target, slots, "NODE", target.id());
        OwnerMessages.await(source, toSource::callAll, target, slots);
        setSlots(toSource, source, slots, "NODE", target.id());
    }

    static List<Object[]> commands(List<Integer> slots, String state, String id) {
        return slots.stream().map(slot -> new Object[] {"CLUSTER", "SETSLOT", slot, state, id}).toList();
    }

    private void setSlots(Connection connection, NodeReport node, List<Integer> slots, String state, String id)
            throws IOException {
        boolean mayFollow = node == source && state.equals("NODE");
        List<Integer> left = new ArrayList<>(slots);
        String[] refusal = new String[1];
        boolean done = Deadline.inMs(PATIENCE_MS).await(() -> {
            List<Frame> replies = connection.callAll(commands(left, state, id));
            List<Integer> again = new ArrayList<>();
            for (int i = 0; i < replies.size(); i++) {
                if (replies.get(i) instanceof ErrorFrame(String message) && !(mayFollow && ErrorText.SETSLOT_AT_REPLICA.isIn(message))) {
                    refusal[0] = message;
                    again.add(left.get(i));
                }
            }
            left.retainAll(again);
            return left.isEmpty() || !ErrorText.SETSLOT_LATER.isIn(refusal[0]);
        });
        if (!done || !left.isEmpty()) {
            throw new IOException("node " + node.address() + " refuses CLUSTER SETSLOT: " + refusal[0]);
        }
    }

    private void moveKeys(List<Integer> slots, int database) throws IOException {
        List<Integer> left = slots;
        for (int vanished = 0; vanished < VANISHED_MAX; ) {
            Map<Integer, List<Frame>> listed = list(left, database);
            if (listed.isEmpty()) {
                return;
            }
            vanished = send(listed, database) ? 0 : vanished + 1;
            left = List.copyOf(listed.keySet());
        }
        throw new IOException("slot " + left.getFirst() + " of " + source.address() + " does not get empty");
    }

    /** Some keys of each slot that has any. */
    private Map<Integer, List<Frame>> list(List<Integer> slots, int database) throws IOException {
        List<Frame> replies = Databases.callAllIn(database, toSource::callAll, slots.stream()
                .map(slot -> new Object[] {"CLUSTER", "GETKEYSINSLOT", slot, style.pipeline()}).toList());
        Map<Integer, List<Frame>> listed = new LinkedHashMap<>();
        for (int i = 0; i < slots.size(); i++) {
            if (replies.get(i) instanceof ErrorFrame(String message)) {
                throw new IOException("node " + source.address() + " refuses CLUSTER GETKEYSINSLOT: " + message);
            }
            if (!replies.get(i).items().isEmpty()) {
                listed.put(slots.get(i), replies.get(i).items());
            }
        }
        return listed;
    }

    /**
     * Sends the listed keys. Returns false if there was nothing to send. If the source refuses the keys of a slot, {@link
     * SlotMove} sends them, which can handle more errors.
     */
    private boolean send(Map<Integer, List<Frame>> listed, int database) throws IOException {
        List<Frame> replies = Databases.callAllIn(database, toSource::callAll,
                listed.values().stream().map(keys -> migration(keys, database)).toList());
        boolean sent = false;
        int i = 0;
        for (int slot : listed.keySet()) {
            Frame reply = replies.get(i++);
            if (reply.isError()) {
                slotBySlot.moveKeys(slot, source, target);
            }
            sent |= reply.isError() || !reply.text().equals("NOKEY");
        }
        return sent;
    }

    private Object[] migration(List<Frame> keys, int database) {
        return SlotMove.migration(keys, database, source, target, style.timeoutMs(), style.replace(), links.access());
    }

    @Override
    public void close() throws IOException {
        links.close();
        toSource.close();
        toTarget.close();
    }
}
