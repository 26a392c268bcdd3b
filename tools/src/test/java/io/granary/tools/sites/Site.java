package io.granary.tools.sites;

import static io.granary.tools.sites.TwoSites.soon;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.NodePorts;
import io.granary.node.endurance.SimulatedServer;
import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulation;
import io.granary.resp.CliText;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.SlotRange;
import io.granary.slots.kit.Connection;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.cluster.NodeEntry;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The machines of one site, and the cluster on them. Requests of the test do not pass the line. */
public final class Site {

    public static final int NODE_TIMEOUT_MS = 1000;

    private static final int BUS_DISTANCE = 10_000;
    private static final List<String> USUAL = List.of("--cluster-enabled", "yes",
            "--cluster-node-timeout", Integer.toString(NODE_TIMEOUT_MS),
            "--repl-diskless-sync-delay", "0", "--enable-debug-command", "yes");

    private final String name;
    private final Shape shape;
    /** The machine of the operator and the applications. It never fails. */
    private final Host office;
    /** The first primaries come first. */
    private final Map<SimulatedServer, Integer> standalonePorts = new LinkedHashMap<>();
    private final List<SimulatedServer> dismissed = new ArrayList<>();
    /** Empty for none. */
    private String password = "";

    Site(String name, Path folder, Shape shape, List<String> directives) {
        this.name = name;
        this.shape = shape;
        office = Simulation.newHostOfClients(name);
        if (directives.contains("--requirepass")) {
            password = directives.get(directives.lastIndexOf("--requirepass") + 1);
        }
        for (int i = 0; i < shape.nodes(); i++) {
            int standalonePort = NodePorts.next();
            try {
                standalonePorts.put(new SimulatedServer(folder, Stream.of(USUAL,
                        List.of("--standalone-port", Integer.toString(standalonePort)),
                        directives).flatMap(List::stream).toList()), standalonePort);
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        }
        Simulation.note(name + " has " + shape + " at " + servers().stream().map(SimulatedServer::port).toList() + ": " + directives);
    }

    /** Starts the empty nodes of some sites, and makes a cluster of each site. */
    static void form(Site... sites) {
        Stream.of(sites).forEach(Site::meet);
        Stream.of(sites).forEach(Site::replicate);
        Stream.of(sites).forEach(Site::awaitWhole);
    }

    private void meet() {
        start();
        List<SimulatedServer> servers = servers();
        for (int shard = 0; shard < shape.shards(); shard++) {
            require(servers.get(shard), "CLUSTER", "SET-CONFIG-EPOCH", shard + 1);
            require(servers.get(shard), "CLUSTER", "ADDSLOTSRANGE", shard * Slot.COUNT / shape.shards(),
                    (shard + 1) * Slot.COUNT / shape.shards() - 1);
        }
        int first = servers.getFirst().port();
        servers.stream().skip(1).forEach(server -> require(server, "CLUSTER", "MEET", "127.0.0.1", first, first + BUS_DISTANCE));
    }

    private void replicate() {
        for (int i = shape.shards(); i < shape.nodes(); i++) {
            SimulatedServer replica = servers().get(i);
            String primary = id(servers().get(i % shape.shards()));
            soon(() -> require(replica, "CLUSTER", "REPLICATE", primary));
        }
    }

    // ---- the nodes ----

    public List<SimulatedServer> servers() {
        return standalonePorts.keySet().stream().filter(server -> !dismissed.contains(server)).toList();
    }

    /** The machines that no longer count as part of the site. */
    public List<SimulatedServer> dismissed() {
        return List.copyOf(dismissed);
    }

    public List<SimulatedServer> running() {
        return servers().stream().filter(SimulatedServer::isRunning).toList();
    }

    /** The address of a node, if possible of a running one. */
    public String address() {
        return Stream.concat(running().stream(), servers().stream()).findFirst().orElseThrow().address();
    }

    public int standalonePort(SimulatedServer server) {
        return standalonePorts.getOrDefault(server, 0);
    }

    /** The running node that claims a slot. Waits until there is exactly one. */
    public SimulatedServer owner(int slot) {
        List<SimulatedServer> owners = new ArrayList<>();
        soon(() -> {
            owners.clear();
            running().stream().filter(server -> myself(server).slots().stream().anyMatch(range -> range.contains(slot)))
                    .forEach(owners::add);
            assertThat(owners).as("the owners of slot %d in %s", slot, name).hasSize(1);
        });
        return owners.getFirst();
    }

    public SimulatedServer runner() {
        return owner(0);
    }

    public List<SimulatedServer> primaries() {
        return running().stream().filter(server -> myself(server).slotCount() > 0).toList();
    }

    public List<SimulatedServer> replicasOf(SimulatedServer primary) {
        String id = id(primary);
        return running().stream().filter(server -> myself(server).primaryId().equals(id)).toList();
    }

    Optional<SimulatedServer> at(String address) {
        return servers().stream().filter(server -> server.address().equals(address)).findFirst();
    }

    public Host office() {
        return office;
    }

    List<Host> hosts() {
        return Stream.concat(Stream.of(office), servers().stream().map(SimulatedServer::host)).toList();
    }

    public String id(SimulatedServer server) {
        return ask(server, "CLUSTER", "MYID");
    }

    NodeEntry myself(SimulatedServer server) {
        return known(server).stream().filter(NodeEntry::myself).findFirst().orElseThrow();
    }

    private List<NodeEntry> known(SimulatedServer server) {
        return NodeEntry.parseAll(ask(server, "CLUSTER", "NODES"));
    }

    // ---- requests ----

    /** The password of the test's requests from now on. */
    public void logIn(String newPassword) {
        password = newPassword;
    }

    public Connection connect(int port) {
        Connection connection = Connection.raw(port);
        if (!password.isEmpty()) {
            connection.ask("AUTH", password);
        }
        return connection;
    }

    public Frame reply(int port, Object... words) {
        try (Connection connection = connect(port)) {
            return connection.ask(Stream.of(words).map(String::valueOf).toArray(String[]::new));
        }
    }

    /** The text of the reply, which may be an error. A null or an array looks as in redis-cli. */
    public String ask(SimulatedServer server, Object... words) {
        return text(reply(server.port(), words));
    }

    /** Asks the owner of the first argument's slot. */
    public String ask(String command, Object... arguments) {
        int slot = arguments.length == 0 ? 0 : Slot.of(arguments[0].toString().getBytes(StandardCharsets.UTF_8));
        return ask(owner(slot), Stream.concat(Stream.of(command), Stream.of(arguments)).toArray());
    }

    public String askStandalone(SimulatedServer server, Object... words) {
        return text(reply(standalonePort(server), words));
    }

    private static String text(Frame reply) {
        return reply instanceof Frame.Null || reply instanceof Frame.Array ? CliText.of(reply) : reply.text();
    }

    private void require(SimulatedServer server, Object... words) {
        assertThat(ask(server, words)).as("%s at %d", List.of(words), server.port()).isEqualTo("OK");
    }

    /** Runs the CLI on a machine of this site, which reaches the other site only through the line. */
    public Run granary(String... words) {
        return Terminal.run(office, words);
    }

    /** The sum of a field of INFO over all running nodes. */
    public long sum(String section, String field) {
        return running().stream().mapToLong(server -> InfoText.parse(ask(server, "INFO", section)).number(field)).sum();
    }

    /** The keys of database 0, each with the digest of its value. */
    public Map<String, String> contents() {
        Map<String, String> digests = new TreeMap<>();
        for (SimulatedServer primary : primaries()) {
            try (Connection connection = connect(primary.port())) {
                Frame keys = connection.ask("KEYS", "*");
                assertThat(keys.isError()).as("%s", keys).isFalse();
                keys.items().forEach(key -> digests.put(key.text(), CliText.of(connection.ask("DEBUG", "DIGEST-VALUE", key.text()))));
            }
        }
        return digests;
    }

    // ---- changes ----

    /** Moves a slot with its keys, and waits for the end. */
    public void moveSlot(int slot, SimulatedServer to) {
        require(owner(slot), "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", id(to));
        soon(() -> assertThat(owner(slot)).isSameAs(to));
    }

    /** Makes a replica the primary of its shard, with a planned failover. */
    public void failOver(SimulatedServer replica) {
        require(replica, "CLUSTER", "FAILOVER");
        soon(() -> assertThat(myself(replica).isPrimary()).isTrue());
        awaitWhole();
    }

    /** Moves all slots of a primary. Waits until the node has become a replica. */
    public void moveAllSlots(SimulatedServer from, SimulatedServer to) {
        soon(() -> require(from, Stream.of(Stream.of("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE"),
                myself(from).slots().stream().flatMap(range -> Stream.of(range.first(), range.last())), Stream.of("NODE", id(to)))
                .flatMap(words -> words).toArray()));
        soon(() -> assertThat(myself(from).isPrimary()).isFalse());
        awaitWhole();
    }

    /** Counts a machine no longer as part of the site. The test has to remove its node from the cluster. */
    public void dismiss(SimulatedServer server) {
        dismissed.add(server);
    }

    /** Gives a node that is alone all slots that it lacks. */
    public void addAllSlots(SimulatedServer server) {
        List<SlotRange> owned = myself(server).slots();
        List<Integer> lacking = IntStream.range(0, Slot.COUNT).filter(slot -> owned.stream().noneMatch(range -> range.contains(slot)))
                .boxed().toList();
        if (!lacking.isEmpty()) {
            require(server, Stream.concat(Stream.of("CLUSTER", "ADDSLOTS"), lacking.stream()).toArray());
        }
    }

    public void losePower() {
        servers().forEach(server -> server.kill(true));
    }

    /** Starts all nodes that are down. */
    public void start() {
        servers().stream().filter(server -> !server.isRunning()).forEach(SimulatedServer::start);
    }

    /** All machines lose their power and their disks. A new cluster of the first shape runs at the same addresses. */
    public void returnEmpty() {
        dismissed.clear();
        losePower();
        servers().forEach(SimulatedServer::eraseDisk);
        form(this);
    }

    /** Waits until all nodes serve, know each other and suspect none, and until each replica is in sync. */
    public void awaitWhole() {
        soon(() -> servers().forEach(server -> {
            assertThat(ask(server, "CLUSTER", "INFO")).as("node %d", server.port()).contains("cluster_state:ok");
            assertThat(known(server)).hasSameSizeAs(servers()).noneMatch(node -> node.isFailing() || node.inHandshake())
                    .filteredOn(node -> node.isPrimary() && node.slotCount() == 0).isEmpty();
            assertThat(ask(server, "INFO", "replication")).as("node %d", server.port()).doesNotContain("master_link_status:down");
        }));
    }

    void close() {
        standalonePorts.keySet().forEach(server -> server.kill(false));
    }

    @Override
    public String toString() {
        return name;
    }
}
