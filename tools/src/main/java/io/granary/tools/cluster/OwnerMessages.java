package io.granary.tools.cluster;

import io.granary.slots.SlotSet;
import java.io.IOException;
import java.util.Collection;
import java.util.regex.Pattern;

/**
 * Lets a primary hear of the new owner of some slots on the bus, before CLUSTER SETSLOT tells it.
 *
 * <p>THE DANGER. Redis 7.0.13 to 7.0.15 and 7.2.0 to 7.2.3 mark a slot if a message of its owner does not claim it. A node with a marked
 * slot of its own gives it to any other node that claims it, even with a lower config epoch, and deletes the keys. SETSLOT NODE does not
 * remove the mark. A message of the owner does, unless it claims exactly the slots that the receiver already knows.
 *
 * <p>HOW A MARK STAYS. The target of a move sends a message with each slot that it claims. If the source is told first that the target owns
 * all of them, each of these messages lacks some slots and marks them, until the last message tells nothing new. So one slot stays
 * marked. If it comes back with a later move, the source of that move may still claim it for a moment.
 *
 * <p>THE RULE. A node of these versions is not told of an owner that it has not heard.
 */
public final class OwnerMessages {

    private static final Pattern MARKING = Pattern.compile("redis (7\\.0\\.1[3-9]|7\\.2\\.[0-3])");

    /** The owner sends its messages at once, and repeats them each second. */
    private static final int PATIENCE_SECONDS = 5;

    private OwnerMessages() {}

    /** Whether the node may only be told of owners that it has heard. */
    public static boolean areNeededBy(NodeReport node) {
        return MARKING.matcher(node.version()).matches();
    }

    /** Waits until the node has heard that another one owns these slots. Gives up after some seconds: the nodes may not be connected. */
    public static void await(NodeReport node, Databases.Node toNode, NodeReport owner, Collection<Integer> slots) throws IOException {
        if (areNeededBy(node)) {
            Deadline.inSeconds(PATIENCE_SECONDS).await(() -> {
                String known = toNode.ask("CLUSTER", "NODES").text();
                return NodeEntry.parseAll(known).stream().filter(entry -> entry.id().equals(owner.id()))
                        .anyMatch(entry -> containsAll(SlotSet.of(entry.slots()), slots));
            });
        }
    }

    private static boolean containsAll(SlotSet owned, Collection<Integer> slots) {
        return slots.stream().allMatch(owned::contains);
    }
}
