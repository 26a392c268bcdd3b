package io.granary.tools.operator;

import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.node.endurance.SimulatedServer;
import io.granary.node.formation.Location;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.FolderCopy;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.InfoText;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.random.RandomGenerator;

/** The machines of a play and the cluster on them. */
final class Site implements AutoCloseable {

    static final String OLD_PASSWORD = "old";
    static final String NEW_PASSWORD = "new";

    /** A node refuses a write that waits after a node timeout, and after 2.5 s at least. */
    private static final int ANSWER_MS = 4000;
    private static final int BUS_DISTANCE = 10_000;
    private static final Duration POLL = Duration.ofMillis(200);

    private final Path folders;
    private final Setting setting;
    private final String machines;
    private final int nodeTimeoutMs;
    private final List<String> directives = new ArrayList<>();
    /** The nodes of each shard at the beginning, the primary first. */
    private final List<List<SimulatedServer>> shards = new ArrayList<>();
    private final Map<SimulatedServer, Integer> standalonePorts = new LinkedHashMap<>();
    private final Map<SimulatedServer, Location> locations = new LinkedHashMap<>();
    /** The machines whose nodes never return. An empty node may run there. */
    private final Set<SimulatedServer> lost = new LinkedHashSet<>();
    private final Set<SimulatedServer> paused = new LinkedHashSet<>();
    private final Map<SimulatedServer, FolderCopy> snapshots = new LinkedHashMap<>();
    private final List<SimulatedServer> clones = new ArrayList<>();

    /** @param more directives of all nodes */
    Site(Path folders, Setting setting, int nodeTimeoutMs, int count, int replicas, List<String> more) throws IOException {
        this(folders, setting, nodeTimeoutMs, count, replicas, more, "");
    }

    /** @param machines a letter for each node, its {@code machine-name}; later nodes get a name of their own. Empty for no names */
    Site(Path folders, Setting setting, int nodeTimeoutMs, int count, int replicas, List<String> more, String machines) throws IOException {
        this.machines = machines;
        this.folders = folders;
        this.setting = setting;
        this.nodeTimeoutMs = nodeTimeoutMs;
        directives.addAll(List.of("--cluster-enabled", "yes", "--cluster-node-timeout", Integer.toString(nodeTimeoutMs),
                "--repl-diskless-sync-delay", "0", "--requirepass", OLD_PASSWORD, "--masterauth", OLD_PASSWORD));
        directives.addAll(more);
        directives.addAll(setting.directives());
        Simulation.note(count + " shards with " + replicas + " replicas each: " + String.join(" ", directives));
        for (int shard = 0; shard < count; shard++) {
            shards.add(new ArrayList<>());
            for (int copy = 0; copy <= replicas; copy++) {
                shards.getLast().add(newServer("zone-" + (shard + copy) % 3, OLD_PASSWORD));
            }
        }
    }

    static Site random(Path folders, Setting setting, RandomGenerator random) throws IOException {
        int nodeTimeoutMs = random.nextInt(1, 3) * 1000;
        int count = Math.min(3, random.nextInt(1, 7));
        int least = setting.hasZones() || setting == Setting.NEVER_ALONE ? 1 : 0;
        int replicas = Math.max(least, List.of(0, 1, 1, 1, 1, 2).get(random.nextInt(6)));
        List<String> more = new ArrayList<>(List.of("--cluster-require-full-coverage", random.nextBoolean() ? "yes" : "no",
                "--cluster-allow-reads-when-down", random.nextInt(4) == 0 ? "yes" : "no"));
        if (random.nextBoolean()) {
            more.addAll(List.of("--cluster-shared", ""));
        }
        return new Site(folders, setting, nodeTimeoutMs, count, replicas, more);
    }

    /** One shard of three nodes, or two shards of two. */
    static Site small(Path folders, Setting setting, RandomGenerator random) throws IOException {
        int count = random.nextInt(1, 3);
        return new Site(folders, setting, 1000, count, 3 - count, List.of());
    }

    /** Starts an empty node on a new machine. */
    SimulatedServer newServer(String zone, String password, String... more) throws IOException {
        int number = servers().size();
        return newServer(new Location(zone, number < machines.length() ? machines.substring(number, number + 1) : "new-" + number),
                password, more);
    }

    /** Starts an empty node on a machine that may have nodes already. */
    SimulatedServer newServerOn(String machine) throws IOException {
        return newServer(new Location(on(machine).stream().map(this::zone).findFirst().orElse("zone-" + machine), machine), OLD_PASSWORD);
    }

    private SimulatedServer newServer(Location location, String password, String... more) throws IOException {
        int standalonePort = NodePorts.next();
        List<String> own = new ArrayList<>(directives);
        own.addAll(List.of("--standalone-port", Integer.toString(standalonePort), "--requirepass", password, "--masterauth", password));
        own.addAll(List.of(more));
        if (setting.hasZones()) {
            own.addAll(List.of("--availability-zone", location.zone()));
        }
        if (!machines.isEmpty()) {
            own.addAll(List.of("--machine-name", location.host()));
        }
        SimulatedServer server = new SimulatedServer(folders, own);
        standalonePorts.put(server, standalonePort);
        locations.put(server, location);
        server.start();
        return server;
    }

    String machine(SimulatedServer server) {
        return locations.get(server).host();
    }

    String zone(SimulatedServer server) {
        return locations.get(server).zone();
    }

    List<SimulatedServer> on(String machine) {
        return servers().stream().filter(server -> machine(server).equals(machine)).toList();
    }

    /** Forms the cluster, and waits until each replica is in sync. */
    void form() throws IOException {
        SimulatedServer first = servers().getFirst();
        for (int shard = 0; shard < shards.size(); shard++) {
            SimulatedServer primary = shards.get(shard).getFirst();
            call(primary.port(), "CLUSTER", "SET-CONFIG-EPOCH", shard + 1);
            call(primary.port(), "CLUSTER", "ADDSLOTSRANGE", firstSlot(shard), firstSlot(shard + 1) - 1);
        }
        for (SimulatedServer server : servers().subList(1, servers().size())) {
            call(server.port(), "CLUSTER", "MEET", "127.0.0.1", first.port(), first.port() + BUS_DISTANCE);
        }
        for (List<SimulatedServer> shard : shards) {
            String primary = call(shard.getFirst().port(), "CLUSTER", "MYID").text();
            for (SimulatedServer replica : shard.subList(1, shard.size())) {
                await().pollInterval(POLL).ignoreExceptionsInstanceOf(ErrorReply.class)
                        .until(() -> call(replica.port(), "CLUSTER", "REPLICATE", primary).text().equals("OK"));
            }
        }
        for (SimulatedServer server : servers()) {
            await().pollInterval(POLL).atMost(Duration.ofMinutes(1)).until(() -> isMember(server));
        }
    }

    private boolean isMember(SimulatedServer server) throws IOException {
        InfoText cluster = InfoText.parse(call(server.port(), "CLUSTER", "INFO").text());
        return cluster.text("cluster_state").equals("ok") && cluster.number("cluster_known_nodes") == servers().size()
                && cluster.number("cluster_slots_assigned") == Slot.COUNT
                && !call(server.port(), "INFO", "replication").text().contains("master_link_status:down");
    }

    int firstSlot(int shard) {
        return shard * Slot.COUNT / shards.size();
    }

    Setting setting() {
        return setting;
    }

    int nodeTimeoutMs() {
        return nodeTimeoutMs;
    }

    List<List<SimulatedServer>> shards() {
        return shards;
    }

    List<SimulatedServer> servers() {
        return List.copyOf(standalonePorts.keySet());
    }

    /** The nodes that applications and the operator can use. */
    List<SimulatedServer> answering() {
        return servers().stream().filter(server -> server.isRunning() && !paused.contains(server) && !isLost(server)).toList();
    }

    Optional<SimulatedServer> at(String address) {
        return servers().stream().filter(server -> server.address().equals(address)).findFirst();
    }

    int standalonePort(SimulatedServer server) {
        return standalonePorts.get(server);
    }

    // ---- machines ----

    void kill(SimulatedServer server, boolean withoutPower) {
        paused.remove(server);
        server.kill(withoutPower);
    }

    /** One machine always remains, because there would be no cluster to repair. */
    void lose(SimulatedServer server, boolean withoutPower) {
        if (isLost(server) || lost.size() + 1 < servers().size()) {
            kill(server, withoutPower);
            lost.add(server);
        }
    }

    /** The machine starts with an empty disk, so a new node has the address of a member. */
    void loseDisk(SimulatedServer server) {
        lose(server, false);
        if (isLost(server)) {
            server.eraseDisk();
            server.start();
        }
    }

    /** No simulated node runs while the files are read, so each snapshot shows one moment. */
    void takeSnapshots() {
        servers().forEach(server -> snapshots.put(server, server.copyFolder()));
    }

    /** Starts a node from its snapshot. Only one node can, and only beside a replica: otherwise no copy of the last writes would remain. */
    void setBack(SimulatedServer server, boolean withoutPower) {
        if (snapshots.containsKey(server) && shards.getFirst().size() > 1) {
            kill(server, withoutPower);
            snapshots.get(server).restore();
            snapshots.clear();
            revive(server);
        }
    }

    /** Starts a copy of a machine at another address. No application knows it. */
    SimulatedServer startClone(SimulatedServer original) throws IOException {
        SimulatedServer clone = new SimulatedServer(folders, directives);
        original.copyFolder().writeTo(clone.folder());
        clones.add(clone);
        clone.start();
        return clone;
    }

    List<SimulatedServer> clones() {
        return clones;
    }

    boolean isLost(SimulatedServer server) {
        return lost.contains(server);
    }

    void pause(SimulatedServer server) {
        if (server.isRunning() && server.host().pause()) {
            paused.add(server);
        }
    }

    /** Starts or continues the process. Returns false if it answers already, or if its machine is gone. */
    boolean revive(SimulatedServer server) {
        if (paused.remove(server)) {
            server.host().resume();
            return true;
        }
        if (server.isRunning() || isLost(server)) {
            return false;
        }
        server.start();
        return true;
    }

    void cut(SimulatedServer one, SimulatedServer other) {
        one.host().cutTowards(other.host());
        other.host().cutTowards(one.host());
    }

    void reject(SimulatedServer one, SimulatedServer other) {
        one.host().rejectTowards(other.host());
        other.host().rejectTowards(one.host());
    }

    /** Repairs all links of a machine. */
    void reconnect(SimulatedServer server) {
        for (SimulatedServer other : servers()) {
            server.host().healTowards(other.host());
            other.host().healTowards(server.host());
            server.host().admitTowards(other.host());
            other.host().admitTowards(server.host());
        }
    }

    // ---- clients ----

    /** Logs in as an application does while the password changes: with the one that the port accepts. */
    static Connection connect(int port) throws IOException {
        try {
            return Connection.open(Address.local(port), new Access(null, OLD_PASSWORD, ANSWER_MS));
        } catch (ErrorReply _) {
            return Connection.open(Address.local(port), new Access(null, NEW_PASSWORD, ANSWER_MS));
        }
    }

    static Frame call(int port, Object... command) throws IOException {
        try (Connection connection = connect(port)) {
            return connection.call(command);
        }
    }

    @Override
    public void close() {
        servers().forEach(server -> kill(server, false));
        clones.forEach(clone -> kill(clone, false));
    }
}
