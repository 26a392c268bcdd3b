package io.granary.gossip.simulation;

import io.granary.gossip.BusMessage;
import io.granary.gossip.Output;
import io.granary.gossip.StoredVoters;
import io.granary.gossip.VoterList;
import io.granary.gossip.VoterMessage;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/** All nodes have the same list of voters in one version. What a node says during a change of the list survives a loss of power. */
final class OneListPerVersion implements Invariant {

    private record Sent(SimulatedNode node, long version, VoterMessage message) {}

    private final Map<Long, VoterList> lists = new HashMap<>();
    /** Reading the file for each repeated message would take most of the time of a play. */
    private final Set<Sent> checked = new HashSet<>();

    @Override
    public void does(SimulatedNode node, Output output, long nowMs) {
        if (output instanceof Output.Send(long _, BusMessage.Heartbeat heartbeat)) {
            VoterList list = heartbeat.voters();
            VoterList earlier = lists.putIfAbsent(list.version(), list);
            if (earlier != null && !earlier.equals(list)) {
                Invariant.violated("%s has %s, and another node had %s", node, list, earlier);
            }
            VoterMessage message = heartbeat.extension(VoterMessage.class);
            if (message != null && checked.add(new Sent(node, list.version(), message)) && !isStored(message, list.version(), node)) {
                Invariant.violated("%s sends %s before its save", node, message);
            }
        }
    }

    private static boolean isStored(VoterMessage message, long version, SimulatedNode node) {
        Predicate<StoredVoters> inVersion = switch (message.kind()) {
            case PREPARE, PROMISED -> stored -> !message.ballot().isAbove(stored.promised());
            case ACCEPTED -> stored -> stored.accepted() != null && !message.ballot().isAbove(stored.accepted().ballot());
            case TAUGHT, READY -> _ -> true;
            case CHECK, CHECKED, ACCEPT, OUTBID, LEARN, STRANGER -> null;
        };
        if (inVersion == null) {
            return true;
        }
        StoredVoters stored = node.disk().file().voters();
        return stored.list().version() > version || (stored.list().version() == version && inVersion.test(stored));
    }
}
