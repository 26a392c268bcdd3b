package io.granary.tools.operator;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.kit.WriteHistory;
import io.granary.node.simulation.Simulation;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.NodeEntry;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The applications of a play. They try a write and a read at each shard and each standalone port, and remember what was acknowledged. */
final class Clients {

    /** For each slot, a hash tag. */
    private static final String[] TAGS = tags();
    private static final int STANDALONE_SLOT = 0;
    /** A standalone port keeps so many connections to the owner for its next clients. */
    private static final int PREPARED_CONNECTIONS = 8;

    private final Site site;
    private final WriteHistory<Write> writes = new WriteHistory<>();
    private int numbers;
    private SlotSet moving = SlotSet.EMPTY;
    private List<SimulatedServer> target = List.of();

    /** @param everywhere whether all nodes of its shard have had the key on their disks */
    private record Write(String key, int slot, boolean standalone, boolean everywhere) {}

    private record Attempt(SlotSet slots, boolean read, boolean written) {

        boolean served() {
            return read && written;
        }
    }

    /**
     * What clients get.
     *
     * @param standalone whether the standalone ports of all running nodes serve writes and reads
     */
    record Experience(int unserved, int readOnly, boolean standalone) {

        int unwritable() {
            return unserved + readOnly;
        }
    }

    Clients(Site site) {
        this.site = site;
    }

    private static String[] tags() {
        String[] tags = new String[Slot.COUNT];
        for (int number = 0, missing = Slot.COUNT; missing > 0; number++) {
            int slot = Slot.of(Integer.toString(number).getBytes(UTF_8));
            if (tags[slot] == null) {
                tags[slot] = "{" + number + "}";
                missing--;
            }
        }
        return tags;
    }

    static String tag(int slot) {
        return TAGS[slot];
    }

    /** Gives each shard and the standalone server a key, which all their nodes save. */
    void fill() throws IOException {
        for (int shard = 0; shard < site.shards().size(); shard++) {
            List<SimulatedServer> nodes = site.shards().get(shard);
            if (shard == 0) {
                Site.call(site.standalonePort(nodes.getFirst()), "SET", "first", "value");
                writes.acknowledge(new Write("first", STANDALONE_SLOT, true, true));
            }
            int slot = site.firstSlot(shard) + 1;
            try (Connection primary = Site.connect(nodes.getFirst().port())) {
                primary.call("SET", TAGS[slot], "x".repeat(4000));
                primary.call("WAIT", nodes.size() - 1, 0);
                if (site.setting().hasAppendOnlyFile()) {
                    // such a node starts from this file, which SAVE does not sync
                    primary.call("WAITAOF", 1, nodes.size() - 1, 0);
                }
            }
            writes.acknowledge(new Write(TAGS[slot], slot, false, true));
            for (SimulatedServer node : nodes) {
                Site.call(node.port(), "SAVE");
            }
        }
    }

    /** These slots move to that shard. They get attempts of their own, because they may fare worse than the other slots of their owner. */
    void moving(SlotSet slots, List<SimulatedServer> shard) {
        moving = slots;
        target = shard;
    }

    /** @param lasting whether the writes must survive */
    Experience work(boolean lasting) {
        String name = "key-" + numbers++;
        List<CompletableFuture<Attempt>> atShards = Stream.of(SlotSet.ALL.minus(moving), moving).filter(among -> !among.isEmpty())
                .flatMap(among -> each(server -> atOwner(server, among, name, lasting)).stream()).toList();
        List<SimulatedServer> withPort = site.answering();
        List<CompletableFuture<Attempt>> atPorts = each(server -> attempt(
                site.standalonePort(server), new Write(name + "-" + server.port(), STANDALONE_SLOT, true, false), SlotSet.EMPTY, lasting));
        SlotSet readable = SlotSet.EMPTY;
        SlotSet writable = SlotSet.EMPTY;
        for (Attempt attempt : atShards.stream().map(CompletableFuture::join).toList()) {
            readable = attempt.read ? readable.plus(attempt.slots) : readable;
            writable = attempt.read && attempt.written ? writable.plus(attempt.slots) : writable;
        }
        if (site.answering().stream().anyMatch(Clients::refusesMovingKey)) {
            writable = writable.minus(SlotSet.of(Fault.MOVED_SLOT));
        }
        List<Attempt> ofPorts = atPorts.stream().map(CompletableFuture::join).toList();
        boolean standalone = ofPorts.stream().anyMatch(Attempt::served) && IntStream.range(0, ofPorts.size())
                .allMatch(i -> ofPorts.get(i).served() || isUnseen(withPort.get(i)));
        return new Experience(Slot.COUNT - readable.size(), readable.size() - writable.size(), standalone);
    }

    /** The slots for which one of these nodes serves a write and a read. */
    SlotSet writableAt(List<SimulatedServer> nodes) {
        String name = "key-" + numbers++;
        return nodes.stream().map(server -> atOwner(server, SlotSet.ALL, name, false)).filter(Attempt::served).map(Attempt::slots)
                .reduce(SlotSet.EMPTY, SlotSet::plus);
    }

    /** Uses up the connections that the standalone ports have prepared, because these hide a login that has become wrong. */
    void crowd() {
        each(server -> IntStream.range(0, PREPARED_CONNECTIONS).allMatch(_ -> succeeds(site.standalonePort(server), "PING")))
                .forEach(CompletableFuture::join);
    }

    private <T> List<CompletableFuture<T>> each(Function<SimulatedServer, T> client) {
        return site.answering().stream()
                .map(server -> CompletableFuture.supplyAsync(() -> client.apply(server), Thread::startVirtualThread)).toList();
    }

    /** The last slot of a node stands for all of them. */
    private Attempt atOwner(SimulatedServer server, SlotSet among, String name, boolean lasting) {
        try {
            SlotSet slots = ownSlots(server).and(among);
            int slot = slots.isEmpty() ? 0 : slots.ranges().getLast().last();
            return slots.isEmpty() ? new Attempt(slots, false, false)
                    : attempt(server.port(), new Write(TAGS[slot] + name, slot, false, false), slots, lasting);
        } catch (IOException _) {
            return new Attempt(SlotSet.EMPTY, false, false);
        }
    }

    private static boolean refusesMovingKey(SimulatedServer server) {
        try {
            if (server.view().migratingTo(Fault.MOVED_SLOT) != null) {
                Site.call(server.port(), "PERSIST", TAGS[Fault.MOVED_SLOT]);
            }
            return false;
        } catch (IOException refusal) {
            return String.valueOf(refusal.getMessage()).contains("interrupted");
        }
    }

    /**
     * Whether {@code status} cannot speak of the node's standalone port. The node may be a new one that {@code add-node} has refused. Or
     * its event loop hangs in a write to the disk, while that of the standalone port still accepts connections.
     */
    private static boolean isUnseen(SimulatedServer server) {
        try {
            Site.call(server.port(), "PROBLEMS");
            return server.view().size() == 0 && server.view().nodes().size() == 1;
        } catch (IOException failure) {
            return failure instanceof SocketTimeoutException;
        }
    }

    private static SlotSet ownSlots(SimulatedServer server) throws IOException {
        return SlotSet.of(NodeEntry.parseAll(Site.call(server.port(), "CLUSTER", "NODES").text()).stream()
                .filter(NodeEntry::myself).findFirst().orElseThrow().slots());
    }

    private Attempt attempt(int port, Write write, SlotSet slots, boolean lasting) {
        boolean written = succeeds(port, "SET", write.key, "value");
        if (written && lasting) {
            writes.acknowledge(write);
        }
        // A standalone port that refuses the write has failed already. A linearizable read of an unconfirmed write fails with that write.
        boolean read = written ? succeeds(port, "GET", write.key) : !write.standalone && succeeds(port, "GET", TAGS[write.slot - 1]);
        return new Attempt(slots, read, written);
    }

    private static boolean succeeds(int port, Object... command) {
        try {
            Site.call(port, command);
            return true;
        } catch (IOException failure) {
            Simulation.note(command[0] + " at " + port + ": " + failure.getMessage());
            return false;
        }
    }

    /**
     * Requires all acknowledged writes.
     *
     * @param givenUp the slots for which a command has named a loss and asked. Even so, a key that a remaining node had saved must exist
     */
    void requireWrites(SlotSet givenUp) throws IOException {
        List<Write> missing = new ArrayList<>();
        for (SimulatedServer server : site.answering()) {
            SlotSet slots = ownSlots(server);
            missing.addAll(writes.lost(write -> {
                boolean excused = givenUp.contains(write.slot) && (!write.everywhere || hasLostAShard(write.slot));
                return !slots.contains(write.slot) || excused || !(Site.call(
                        write.standalone ? site.standalonePort(server) : server.port(), "GET", write.key) instanceof Frame.Null);
            }));
        }
        assertThat(missing).as("acknowledged writes that are gone; the commands have named a loss for the slots %s",
                givenUp.ranges()).isEmpty();
    }

    private boolean hasLostAShard(int slot) {
        return firstShardOf(slot).stream().allMatch(site::isLost) || (moving.contains(slot) && target.stream().allMatch(site::isLost));
    }

    private List<SimulatedServer> firstShardOf(int slot) {
        return site.shards().get(IntStream.range(0, site.shards().size())
                .filter(shard -> site.firstSlot(shard) <= slot).max().orElseThrow());
    }
}
