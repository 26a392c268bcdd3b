package io.granary.tools.cluster;

import io.granary.node.acl.Users;
import io.granary.persistence.disk.PrivateFiles;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The nodes on this machine under one data folder. */
public final class LocalCluster {

    public static final int FIRST_PORT = 7001;
    public static final int NODES = 6;

    /** With at least this many nodes, every primary has a replica, unless the user asks for another number. */
    private static final int NODES_WITH_REPLICAS = 6;
    private static final int STOP_SECONDS_MAX = 20;

    private final Path data;
    private final List<LocalNode> nodes;
    /** The nodes whose first configuration this object has written. */
    private final List<LocalNode> created = new ArrayList<>();
    private List<String> further = List.of();
    private List<String> failures = List.of();

    private LocalCluster(Path data, List<LocalNode> nodes) {
        this.data = data;
        this.nodes = nodes;
    }

    /** Nodes on {@code count} ports from {@code firstPort} on, whether they exist yet or not. */
    public static LocalCluster of(Path data, int firstPort, int count) {
        return new LocalCluster(data, IntStream.range(firstPort, firstPort + count)
                .mapToObj(port -> new LocalNode(data, port)).toList());
    }

    /**
     * The nodes on the requested ports. If a parameter is null, it is taken from the data folder, or has its default if the
     * folder contains no nodes. The ports must include all existing nodes: these are members of the cluster, which would not
     * become healthy without them.
     */
    public static LocalCluster resumed(Path data, @Nullable Integer firstPort, @Nullable Integer count) throws IOException {
        LocalCluster before = members(data);
        boolean none = before.nodes.isEmpty();
        if (!none && count == null && (firstPort == null || firstPort == existing(data).firstPort())) {
            return before;
        }
        LocalCluster resumed = of(data, firstPort != null ? firstPort : none ? FIRST_PORT : before.firstPort(),
                count != null ? count : none ? NODES : before.nodes.size());
        List<String> left = before.addresses().stream().filter(address -> !resumed.addresses().contains(address))
                .map(address -> Integer.toString(address.port())).toList();
        if (!left.isEmpty()) {
            throw new IOException(data + " has more nodes: " + String.join(", ", left) + "; a cluster needs all of its own, so"
                    + " omit --nodes and --port. For another shape, name another directory with --data, or first delete this cluster"
                    + " and its data with granary down --wipe");
        }
        return resumed;
    }

    /** The nodes that have a folder. */
    public static LocalCluster existing(Path data) throws IOException {
        if (!Files.isDirectory(data)) {
            return new LocalCluster(data, List.of());
        }
        try (Stream<Path> folders = Files.list(data)) {
            return new LocalCluster(data, folders.filter(folder -> folder.getFileName().toString().matches("\\d{1,5}"))
                    .map(folder -> new LocalNode(data, Integer.parseInt(folder.getFileName().toString())))
                    .filter(node -> Files.exists(node.configuration()))
                    .sorted((a, b) -> Integer.compare(a.address().port(), b.address().port())).toList());
        }
    }

    /** The nodes that have a folder, except those that were removed from the cluster. */
    public static LocalCluster members(Path data) throws IOException {
        List<LocalNode> all = existing(data).nodes;
        Set<Integer> known = new HashSet<>();
        for (LocalNode node : all) {
            known.addAll(node.knownPorts());
        }
        return new LocalCluster(data, all.stream()
                .filter(node -> known.isEmpty() || known.contains(node.address().port()) || !Files.exists(node.joinedMark())).toList());
    }

    /** The other nodes of the data directory. */
    public LocalCluster others() throws IOException {
        return new LocalCluster(data, existing(data).nodes.stream().filter(node -> !addresses().contains(node.address())).toList());
    }

    /** Notes that all nodes are members now. A node that the others forget afterwards was removed on purpose. */
    public void markJoined() throws IOException {
        for (LocalNode node : nodes) {
            PrivateFiles.write(node.joinedMark(), new byte[0]);
        }
    }

    /** Whether the nodes run in cluster mode. */
    public boolean isClustered() {
        return nodes.stream().allMatch(LocalNode::isClustered);
    }

    /** Whether the folders of the nodes have nothing but logs and RDB files. */
    public boolean isNew() throws IOException {
        for (LocalNode node : nodes) {
            try (Stream<Path> files = Files.isDirectory(node.folder()) ? Files.list(node.folder()) : Stream.empty()) {
                if (!files.map(Path::toString).allMatch(name -> name.endsWith(".log") || name.endsWith(".rdb"))) {
                    return false;
                }
            }
        }
        return true;
    }

    /** The default number of replicas for each primary. */
    public int replicasByDefault() {
        return nodes.size() >= NODES_WITH_REPLICAS ? 1 : 0;
    }

    public List<LocalNode> nodes() {
        return nodes;
    }

    /** The lowest port of the nodes; there must be at least one node. */
    public int firstPort() {
        return nodes.getFirst().address().port();
    }

    /** The highest port of the nodes; there must be at least one node. */
    public int lastPort() {
        return nodes.getLast().address().port();
    }

    public List<Address> addresses() {
        return nodes.stream().map(LocalNode::address).toList();
    }

    /**
     * Configures the user, the password and further directives of new nodes. Existing nodes keep their configuration, so they must
     * already have these directives. New nodes also inherit the persistence of the existing ones.
     *
     * @param directives the lines for the node with an address
     */
    public void configure(Access access, Function<Address, List<String>> directives) throws IOException {
        for (LocalNode node : nodes) {
            node.require(directives.apply(node.address()));
        }
        created.addAll(nodes.stream().filter(LocalNode::isNew).toList());
        String user = Users.DEFAULT.equals(access.user()) ? null : access.user();
        if (!created.isEmpty() && user != null && (access.password() == null || !Users.isName(user))) {
            throw new IOException("new nodes need a password for the user " + user + ", whose name has no blanks");
        }
        Optional<LocalNode> model = nodes.stream().filter(node -> !node.isNew()).findFirst();
        for (LocalNode node : created) {
            List<String> own = directives.apply(node.address());
            Stream<String> inherited = model.stream().flatMap(LocalNode::persistence);
            node.configure(user, access.password(), Stream.concat(inherited.filter(line -> !own.contains(line)), own.stream()).toList());
        }
    }

    /** Lets nodes that are started from now on have a further user. */
    public void startWith(WayIn wayIn) {
        further = wayIn.arguments();
    }

    /** Whether this object has written the first configuration of the node. */
    public boolean isNew(Address node) {
        return created.stream().anyMatch(each -> each.address().equals(node));
    }

    /** Why some nodes did not start, although others did. */
    public List<String> failures() {
        return failures;
    }

    /** The addresses that a directive such as {@code metrics-port} gives the nodes in their configuration files. */
    public List<Address> addresses(String portDirective) {
        return nodes.stream().flatMap(node -> node.address(portDirective).stream()).toList();
    }

    /** The nodes that run and accept commands without a password. */
    public List<Address> openNodes() {
        return nodes.stream().filter(LocalNode::isOpen).map(LocalNode::address).toList();
    }

    /**
     * Starts all nodes that do not run, in parallel, and waits until every node serves clients. The nodes of a cluster
     * start even if others fail, and {@link #failures} tells why. If the start of a new cluster fails, its nodes are stopped, and do not
     * become part of the data folder: the next attempt may use other ports. A node that was a member before is never stopped.
     *
     * @param standaloneServers the number of standalone servers inside the cluster; 0 for as many as before
     * @return the nodes that were started
     */
    public LocalCluster start(Path launcher, int standaloneServers, Deadline deadline) throws IOException {
        List<LocalNode> members = nodes.stream().filter(node -> node.isMember() && !created.contains(node)).toList();
        Map<LocalNode, Process> started = new LinkedHashMap<>();
        try {
            // the first directory has the note of the ports, even if its node was removed
            List<LocalNode> all = Stream.concat(nodes.stream(), others().nodes.stream())
                    .sorted(Comparator.comparingInt(node -> node.address().port())).toList();
            start(launcher, isClustered() ? SharedPorts.choose(all, standaloneServers) : List.of(), deadline, started);
            return new LocalCluster(data, List.copyOf(started.keySet()));
        } catch (IOException | RuntimeException failure) {
            new LocalCluster(data, started.keySet().stream().filter(node -> !members.contains(node)).toList()).stopAfter(failure);
            discardNewNodes(failure);
            throw failure;
        }
    }

    private void start(Path launcher, List<Integer> sharedPorts, Deadline deadline, Map<LocalNode, Process> started) throws IOException {
        boolean resumed = nodes.stream().allMatch(LocalNode::isMember);
        for (LocalNode node : nodes) {
            if (node.process().isEmpty()) {
                started.put(node, node.start(launcher, sharedPorts, further));
            }
        }
        List<String> problems = new ArrayList<>();
        for (LocalNode node : nodes) {
            if (!started.containsKey(node) && ends(node, deadline)) {
                started.put(node, node.start(launcher, sharedPorts, further));
            }
            String problem = problem(node, started, deadline);
            if (problem != null) {
                problems.add(problem);
            }
            if (problem != null && !resumed || problems.size() == nodes.size()) {
                throw new IOException(String.join("\n", problems));
            }
        }
        failures = List.copyOf(problems);
    }

    /** Waits until the node serves clients. Returns why it does not; null if it does. */
    private static @Nullable String problem(LocalNode node, Map<LocalNode, Process> started, Deadline deadline) throws IOException {
        Process process = started.get(node);
        boolean ready = deadline.await(() -> node.ready() || process != null && !process.isAlive());
        if (process != null && !process.isAlive()) {
            node.forgetProcess();
            started.remove(node);
            return "node " + node.address() + " did not start:\n" + node.lastWords();
        }
        return ready ? null : "node " + node.address() + " does not answer; its log: " + node.log();
    }

    /** Stops the nodes because the cluster cannot be started. A node that does not stop is named beside the first failure. */
    public void stopAfter(Exception failure) {
        try {
            stop(Deadline.inSeconds(STOP_SECONDS_MAX));
        } catch (IOException second) {
            failure.addSuppressed(second);
        }
    }

    /** Stops the new nodes, which have not joined a cluster yet, and takes them out of the data folder. Their logs stay. */
    public void discardNewNodes(Exception failure) {
        try {
            new LocalCluster(data, created).stop(Deadline.inSeconds(STOP_SECONDS_MAX));
            for (LocalNode node : created) {
                node.discard();
            }
        } catch (IOException second) {
            failure.addSuppressed(second);
        }
    }

    /**
     * Whether a node that was found running was already stopping, as after SHUTDOWN. Returns when the node serves clients or
     * has ended.
     */
    private static boolean ends(LocalNode node, Deadline deadline) throws IOException {
        deadline.await(() -> node.ready() || node.process().isEmpty());
        return node.process().isEmpty();
    }

    /** Stops all nodes in parallel, without hand-overs between them, and waits until they have ended. Returns how many ran. */
    public int stop(Deadline deadline) throws IOException {
        Map<LocalNode, ProcessHandle> running = new LinkedHashMap<>();
        for (LocalNode node : nodes) {
            Optional<ProcessHandle> process = node.process();
            process.ifPresent(handle -> running.put(node, handle));
        }
        for (Map.Entry<LocalNode, ProcessHandle> entry : running.entrySet()) {
            entry.getKey().end(entry.getValue());
        }
        for (Map.Entry<LocalNode, ProcessHandle> entry : running.entrySet()) {
            if (!deadline.await(() -> !entry.getValue().isAlive())) {
                throw new IOException("node " + entry.getKey().address() + " (process " + entry.getValue().pid()
                        + ") does not end; its log: " + entry.getKey().log());
            }
        }
        for (LocalNode node : nodes) {
            node.requireStopped();
            node.forgetProcess();
        }
        return running.size();
    }

    /** Removes the folders of the nodes, which must not run, and the data folder if nothing else is in it. */
    public void wipe() throws IOException {
        for (LocalNode node : nodes) {
            node.wipe();
        }
        try (Stream<Path> rest = Files.exists(data) ? Files.list(data) : Stream.empty()) {
            if (rest.findAny().isEmpty()) {
                Files.deleteIfExists(data);
            }
        }
    }
}
