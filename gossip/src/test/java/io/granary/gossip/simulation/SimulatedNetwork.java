package io.granary.gossip.simulation;

import io.granary.gossip.BusMessage;
import io.granary.gossip.Input;
import io.granary.gossip.wire.BusDecoder;
import io.granary.gossip.wire.BusEncoder;
import io.granary.gossip.wire.BusFrame;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * The connections between the stations. Without faults, a connection behaves like TCP: messages arrive in order and are never lost.
 * Faults may break this, because the machine must cope with a peer that sends anything in any order.
 */
final class SimulatedNetwork {

    private static final long CONNECT_TIMEOUT_MS = 5000;

    /**
     * The faults of the network.
     *
     * @param delayMsMax the longest delay of a message
     * @param lost how many of 1000 messages are lost; {@code doubled} and {@code reordered} likewise
     */
    record Faults(long delayMsMax, int lost, int doubled, int reordered) {
        static final Faults NONE = new Faults(3, 0, 0, 0);
    }

    /** One end of a connection. */
    private static final class End {
        private final Station node;
        private final long link;
        private final int incarnation;
        private End other;
        private long lastArrivalMs;
        private boolean closed;

        End(Station node, long link) {
            this.node = node;
            this.link = link;
            this.incarnation = node.incarnation();
        }
    }

    private record Wire(Station from, Station to) {}

    private final Timeline timeline;
    private final RandomGenerator random;
    private final Map<String, Station> nodes = new HashMap<>();
    private final Map<String, SimulatedNode> nodesByClientAddress = new HashMap<>();
    private final Map<Station, Map<Long, End>> ends = new HashMap<>();
    private final Set<Wire> cut = new HashSet<>();
    private final Set<Wire> rejected = new HashSet<>();
    private final Map<Wire, Long> distancesMs = new HashMap<>();
    private Faults faults = Faults.NONE;
    private Predicate<BusMessage> lost = _ -> false;
    private boolean encoding = true;
    private long messages;
    private long bytes;

    SimulatedNetwork(Timeline timeline, RandomGenerator random) {
        this.timeline = timeline;
        this.random = random;
    }

    void add(Station node) {
        nodes.put(node.ip() + ":" + node.busPort(), node);
        ends.put(node, new HashMap<>());
        if (node instanceof SimulatedNode server) {
            nodesByClientAddress.put(server.ip() + ":" + server.port(), server);
        }
    }

    /** Removes a node from its address. */
    void remove(SimulatedNode node) {
        nodes.remove(node.ip() + ":" + node.busPort());
        nodesByClientAddress.remove(node.ip() + ":" + node.port());
    }

    /** Delivers the messages as objects, and only counts their bytes. For clusters so large that encoding would take most of the time. */
    void carryUnencoded() {
        encoding = false;
    }

    void faults(Faults newFaults) {
        faults = newFaults;
    }

    /** From now on, everything that one node sends to the other takes this much longer. */
    void distance(Station from, Station to, long oneWayMs) {
        distancesMs.put(new Wire(from, to), oneWayMs);
    }

    /** From now on, these messages do not arrive. */
    void lose(Predicate<BusMessage> which) {
        lost = which;
    }

    long messages() {
        return messages;
    }

    long bytes() {
        return bytes;
    }

    /** Drops everything that one node sends to the other. The opposite direction still works. */
    void cut(Station from, Station to) {
        cut.add(new Wire(from, to));
    }

    /** Cuts all connections between the two groups, in both directions. */
    void partition(List<? extends Station> here, List<? extends Station> there) {
        here.forEach(one -> there.forEach(other -> {
            cut(one, other);
            cut(other, one);
        }));
    }

    /** As {@link #partition}, but a firewall resets the connections and refuses new ones. */
    void reject(Station one, List<? extends Station> others) {
        partition(List.of(one), others);
        others.forEach(other -> rejected.addAll(List.of(new Wire(one, other), new Wire(other, one))));
        List<End> reset = ends.get(one).values().stream().filter(near -> others.contains(near.other.node))
                .sorted(Comparator.comparingLong(near -> near.link)).flatMap(near -> Stream.of(near, near.other)).toList();
        reset.forEach(this::end);
    }

    void heal() {
        rejected.clear();
        cut.clear();
    }

    /** Whether bytes can travel between the two nodes in both directions. */
    boolean connects(Station one, Station other) {
        return !isCut(one, other) && !isCut(other, one);
    }

    /** The node with this port for clients; null if there is none. */
    SimulatedNode nodeAt(String ip, int port) {
        return nodesByClientAddress.get(ip + ":" + port);
    }

    private boolean isCut(Station from, Station to) {
        return !cut.isEmpty() && cut.contains(new Wire(from, to));
    }

    private long delay(Station from, Station to) {
        return 1 + random.nextLong(faults.delayMsMax()) + distanceMs(from, to);
    }

    private long distanceMs(Station from, Station to) {
        return distancesMs.isEmpty() ? 0 : distancesMs.getOrDefault(new Wire(from, to), 0L);
    }

    void connect(Station from, long link, String host, int busPort) {
        Station to = nodes.get(host + ":" + busPort);
        End near = new End(from, link);
        if (rejected.contains(new Wire(from, to))) {
            timeline.in(delay(from, to), () -> tell(near, new Input.LinkDown(link, true)));
        } else if (to == null || isCut(from, to) || isCut(to, from) || to.isUnreachable()) {
            timeline.in(CONNECT_TIMEOUT_MS, () -> tell(near, new Input.LinkDown(link, false)));
        } else {
            timeline.in(delay(from, to) + distanceMs(to, from), () -> {
                if (near.incarnation == from.incarnation()) {
                    arrive(near, to);
                }
            });
        }
    }

    private void arrive(End near, Station to) {
        if (!to.isListening()) {
            tell(near, new Input.LinkDown(near.link, true));
            return;
        }
        End far = new End(to, to.nextAccepted());
        near.other = far;
        far.other = near;
        ends.get(near.node).put(near.link, near);
        ends.get(to).put(far.link, far);
        tell(far, new Input.Accepted(far.link, near.node.ip(), to.ip()));
        tell(near, new Input.LinkUp(near.link, near.node.ip()));
    }

    void send(Station from, long link, BusMessage message) {
        End near = ends.get(from).get(link);
        if (near == null || near.closed) {
            return;
        }
        byte[] frame = encoding ? BusEncoder.encode(message) : null;
        messages++;
        bytes += encoding ? frame.length : BusEncoder.lengthOf(message);
        if (isCut(from, near.other.node) || lost.test(message) || random.nextInt(1000) < faults.lost()) {
            return;
        }
        Supplier<BusMessage> content = encoding ? () -> decoded(frame) : () -> message;
        carry(near.other, content);
        if (random.nextInt(1000) < faults.doubled()) {
            carry(near.other, content);
        }
    }

    private void carry(End far, Supplier<BusMessage> content) {
        long arrivalMs = timeline.nowMs() + delay(far.other.node, far.node);
        if (random.nextInt(1000) >= faults.reordered()) {
            arrivalMs = Math.max(arrivalMs, far.lastArrivalMs);
            far.lastArrivalMs = arrivalMs;
        }
        timeline.in(arrivalMs - timeline.nowMs(), () -> {
            if (!far.closed && !isCut(far.other.node, far.node)) {
                tell(far, new Input.Received(far.link, content.get()));
            }
        });
    }

    /** Checks and decodes the received bytes as a node does. */
    private static BusMessage decoded(byte[] frame) {
        ByteBuffer in = ByteBuffer.wrap(frame);
        if (!(BusFrame.lengthOf(in, 1024) instanceof BusFrame.Length(int length)) || length != frame.length) {
            throw new AssertionError("a frame's own header is refused: " + BusFrame.lengthOf(in, 1024));
        }
        return switch (BusDecoder.decode(in)) {
            case BusDecoder.Message(BusMessage message) -> message;
            case BusDecoder.Ignored(int type) -> throw new AssertionError("sent a message of unknown type " + type);
            case BusDecoder.Refused(String reason) -> throw new AssertionError("sent a malformed message: " + reason);
        };
    }

    /** The node at the other end of a link; null if the link is closed. */
    Station peer(Station node, long link) {
        End near = ends.get(node).get(link);
        return near == null ? null : near.other.node;
    }

    void close(Station node, long link) {
        End near = ends.get(node).remove(link);
        if (near != null) {
            near.closed = true;
            hangUp(near.other);
        }
    }

    /** The other end has closed the connection. This end learns of it after all earlier messages, unless the network is cut. */
    private void hangUp(End far) {
        long arrivalMs = Math.max(timeline.nowMs() + delay(far.other.node, far.node), far.lastArrivalMs);
        timeline.in(arrivalMs - timeline.nowMs(), () -> {
            if (!isCut(far.other.node, far.node)) {
                end(far);
            }
        });
    }

    private void end(End end) {
        if (!end.closed) {
            end.closed = true;
            ends.get(end.node).remove(end.link);
            tell(end, new Input.LinkDown(end.link, false));
        }
    }

    /** Closes all connections of a node. {@code silently}: the machine has lost power, so its peers get no notice. */
    void drop(Station node, boolean silently) {
        List<End> all = new ArrayList<>(ends.get(node).values());
        ends.get(node).clear();
        all.sort((one, other) -> Long.compare(one.link, other.link));
        for (End near : all) {
            near.closed = true;
            if (!silently) {
                hangUp(near.other);
            }
        }
    }

    private void tell(End end, Input input) {
        if (end.incarnation == end.node.incarnation()) {
            end.node.give(input);
        }
    }
}
