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
    private Map<String, List<Place>> replicas = Map.of();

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
            now.replicasOf(name).forEach(replica -> ofReplica(name, place, replica, changes));
        });
        replicas = now.replicas();
        Map<NodeId, Place> present = new HashMap<>();
        for (Place other : now.sentinels()) {
            present.put(other.node().id(), other);
            String channel = channel(sentinels.get(other.node().id()), other, "+sentinel");
            if (channel != null) {
                now.servers().forEach((name, server) -> changes.add(address -> List.of(new Event(
                        channel, "sentinel " + other.node().id().hex() + " " + address.apply(other) + " @ " + name + " "
                                + address.apply(server)))));
            }
        }
        sentinels = present;
        return changes;
    }

    private void ofReplica(String name, Place server, Place replica, List<Change> changes) {
        Place old = replicas.getOrDefault(name, List.of()).stream().filter(replica::hasAddressesOf).findFirst().orElse(null);
        String channel = channel(old, replica, "+slave");
        if (channel != null) {
            changes.add(address -> List.of(replicaEvent(channel, address.apply(replica), name, address.apply(server))));
        }
    }

    private static Event replicaEvent(String channel, String replica, String name, String server) {
        return new Event(channel, "slave " + replicaName(replica) + " " + replica + " @ " + name + " " + server);
    }

    /** Null if nothing has happened to the other Sentinel or the replica. */
    private static @Nullable String channel(@Nullable Place old, Place other, String ifNew) {
        if (old == null || !old.hasAddressesOf(other)) {
            return ifNew;
        }
        boolean silent = other.node().isUnreachable();
        return silent == old.node().isUnreachable() ? null : silent ? "+sdown" : "-sdown";
    }

    private static List<Event> ofServer(String name, Server old, Server present, Outlook now, Function<Place, String> address) {
        String from = address.apply(old.place());
        String to = address.apply(present.place());
        if (from.equals(to)) {
            return ofHealth("master " + name + " " + to, old, present, now);
        }
        List<Event> events = new ArrayList<>();
        NodeView former = now.view().node(old.place().node().id());
        if (former != null && former.isUnreachable()) {
            // the failure and the election may both lie between two polls
            Server last = new Server(old.place(), true, old.failed() || former.is(NodeFlag.FAIL));
            events.addAll(ofHealth("master " + name + " " + from, old, last, now));
        }
        events.add(new Event("+switch-master", name + " " + from + " " + to));
        events.add(replicaEvent("+slave", from, name, to));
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

    /** @param address a host, a space and a port */
    static String replicaName(String address) {
        return address.contains(":") ? "[" + address.replace(" ", "]:") : address.replace(' ', ':');
    }
}
