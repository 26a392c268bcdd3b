package io.granary.tools.cluster;

import static io.granary.node.system.LoopbackPorts.isFree;

import io.granary.node.config.ConfigExcerpt;
import io.granary.persistence.disk.PrivateFiles;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.PrimitiveIterator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The ports that all nodes of a cluster on this machine share for the standalone servers inside the cluster: {@code standalone-port}.
 * Applications that cannot use a cluster have one address, which survives the death of any node.
 */
public final class SharedPorts {

    /** The port of a cluster whose first node has the default port. */
    static final int DEFAULT = 6379;
    private static final int LEAST = 1024;
    private static final int TRIES = 1000;

    private SharedPorts() {}

    /**
     * Chooses the ports for nodes that are about to start, and notes them in the folder of the first node. Each server keeps the port
     * that it had, unless another program uses it. Otherwise it gets a free one: from {@link #DEFAULT} on, or below the ports of the
     * nodes if the user has chosen these. So the ports of a cluster are neighbours, and two clusters do not want the same. There are fewer
     * ports if no more are free.
     *
     * @param servers the number of standalone servers; 0 for as many as before
     */
    static List<Integer> choose(List<LocalNode> nodes, int servers) throws IOException {
        Path note = nodes.getFirst().configuration().resolveSibling("standalone-port");
        boolean running = false;
        for (LocalNode node : nodes) {
            running |= node.process().isPresent();
        }
        List<Integer> noted = Files.exists(note)
                ? Stream.of(Files.readString(note).strip().split(" ")).map(Integer::valueOf).filter(port -> port > 0).toList() : List.of();
        if (running && Files.exists(note)) {
            if (servers > 0 && servers != noted.size()) {
                throw new IOException("the nodes run with another number of standalone servers (" + noted.size() + "); stop them first");
            }
            return noted;
        }
        List<Integer> ports = free(
                candidates(nodes.getFirst().address().port()), servers > 0 ? servers : Math.max(1, noted.size()), noted);
        PrivateFiles.createDirectories(Objects.requireNonNull(note.getParent()));
        PrivateFiles.write(note, (words(ports) + "\n").getBytes(StandardCharsets.UTF_8));
        return ports;
    }

    /** The ports that may be used, the usual one first. */
    static IntStream candidates(int firstNode) {
        return firstNode == LocalCluster.FIRST_PORT ? IntStream.range(DEFAULT, LocalCluster.FIRST_PORT)
                : IntStream.iterate(firstNode - 1, port -> port >= Math.max(LEAST, firstNode - TRIES), port -> port - 1);
    }

    /** No server gets the former port of another one: the clients of this one would change the wrong data. */
    private static List<Integer> free(IntStream candidates, int count, List<Integer> former) {
        PrimitiveIterator.OfInt others = candidates.filter(port -> !former.contains(port) && isFree(port)).iterator();
        List<Integer> ports = new ArrayList<>();
        for (int server = 0; server < count; server++) {
            if (server < former.size() && isFree(former.get(server))) {
                ports.add(former.get(server));
            } else if (others.hasNext()) {
                ports.add(others.next());
            } else {
                break;
            }
        }
        return ports;
    }

    private static String words(List<Integer> ports) {
        return ports.isEmpty() ? "0" : ports.stream().map(String::valueOf).collect(Collectors.joining(" "));
    }

    /** The ports for the standalone servers of a running node. */
    public static List<Integer> of(Address node, Access access) throws IOException {
        try (Connection connection = Connection.open(node, access)) {
            return StandaloneReport.of(InfoText.parse(connection.text("INFO", "standalone"))).stream()
                    .map(StandaloneReport::port).filter(port -> port > 0).toList();
        }
    }

    /** The arguments with which a node opens the ports; none if its configuration says something about them. */
    static List<String> arguments(List<Integer> ports, Path configuration) {
        if (ports.isEmpty() || !ConfigExcerpt.of(configuration, name -> name.matches("standalone-(?!replica-).*")).isEmpty()) {
            return List.of();
        }
        List<String> words = new ArrayList<>(List.of("--standalone-port"));
        ports.forEach(port -> words.add(Integer.toString(port)));
        words.addAll(List.of("--standalone-port-shared", "yes"));
        return Collections.unmodifiableList(words);
    }
}
