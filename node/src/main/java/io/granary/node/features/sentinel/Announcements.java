package io.granary.node.features.sentinel;

import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Finds the events that a Sentinel publishes between one {@link Outlook} and the next. Clients listen to different ones: Jedis and ioredis
 * to {@code +switch-master}, and node-redis only to the others. The texts and their order are those of Redis 8.8.
 */
final class Announcements {

    /** The last state of each server, also while it has no owner. */
    private final Map<String, Server> servers = new HashMap<>();
    private Map<NodeId, Place> sentinels = Map.of();

    private record Server(Place place, boolean down, boolean failed) {}

    record Event(String channel, String message) {

        /** Whether the event says that another Sentinel is new, or answers again. */
        boolean welcomesSentinel() {
            return message.startsWith("sentinel ") && !channel.equals("+sdown");
        }
    }

    /** A change. Its events depend on the client, because clients are told different addresses. */
    @FunctionalInterface
    interface Change {

        /** @param address the host of a place, a space and its port */
        List<Event> events(Function<Place, String> address);
    }

    /** The changes since the last call. */
    List<Change> next(Outlook now) {
        List<Change> changes = new ArrayList<>();
        now.servers().forEach((name, place) -> {
            Server server = new Server(place, now.isDown(place), Outlook.hasFailed(place));
            Server old = servers.put(name, server);
            if (old != null && (!old.place().hasAddressesOf(place) || old.down() != server.down() || old.failed() != server.failed())) {
                changes.add(address -> ofServer(name, old, server, now, address));
            }
        });
        Map<NodeId, Place> present = new HashMap<>();
        for (Place other : now.sentinels()) {
            present.put(other.node().id(), other);
            String channel = channel(sentinels.get(other.node().id()), other);
            if (channel != null) {
                now.servers().forEach((name, server) -> changes.add(address -> List.of(new Event(
                        channel, "sentinel " + other.node().id().hex() + " " + address.apply(other) + " @ " + name + " "
                                + address.apply(server)))));
            }
        }
        sentinels = present;
        return changes;
    }

    /** Null if nothing has happened to the other Sentinel. */
    private static @Nullable String channel(@Nullable Place old, Place other) {
        if (old == null || !old.hasAddressesOf(other)) {
            return "+sentinel";
        }
        boolean silent = Outlook.isSilent(other.node());
        return silent == Outlook.isSilent(old.node()) ? null : silent ? "+sdown" : "-sdown";
    }

    private static List<Event> ofServer(String name, Server old, Server present, Outlook now, Function<Place, String> address) {
        String from = address.apply(old.place());
        String to = address.apply(present.place());
        if (from.equals(to)) {
            return ofHealth("master " + name + " " + to, old, present, now);
        }
        List<Event> events = new ArrayList<>();
        NodeView former = now.view().node(old.place().node().id());
        if (former != null && Outlook.isSilent(former)) {
            // the failure and the election may both lie between two polls
            Server last = new Server(old.place(), true, old.failed() || former.is(NodeFlag.FAIL));
            events.addAll(ofHealth("master " + name + " " + from, old, last, now));
        }
        events.add(new Event("+switch-master", name + " " + from + " " + to));
        events.add(new Event("+slave", "slave " + replicaName(from) + " " + from + " @ " + name + " " + to));
        events.addAll(ofHealth("master " + name + " " + to, new Server(present.place(), false, false), present, now));
        return events;
    }

    private static List<Event> ofHealth(String master, Server old, Server present, Outlook now) {
        List<Event> events = new ArrayList<>();
        if (present.down() != old.down()) {
            events.add(new Event(present.down() ? "+sdown" : "-sdown", master));
        }
        if (present.failed() != old.failed()) {
            String votes = " #quorum " + now.quorum() + "/" + now.quorum();
            events.add(present.failed() ? new Event("+odown", master + votes) : new Event("-odown", master));
        }
        return events;
    }

    private static String replicaName(String address) {
        return address.contains(":") ? "[" + address.replace(" ", "]:") : address.replace(' ', ':');
    }
}
