package io.granary.tools.operator;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulation;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Applies faults to whole machines of a {@link Site}, and keeps what a restart of a node must not reset. */
final class Machines {

    private final Site site;
    private final Map<SimulatedServer, Map<String, String>> directives = new LinkedHashMap<>();
    private final Map<SimulatedServer, Integer> syncMs = new LinkedHashMap<>();

    Machines(Site site) {
        this.site = site;
    }

    /** Changes a directive as an operator does: with CONFIG SET, and in the file. */
    void configure(SimulatedServer node, String directive, String value) throws IOException {
        directives.computeIfAbsent(node, _ -> new LinkedHashMap<>()).put(directive, value);
        Site.call(node.port(), "CONFIG", "SET", directive, value);
    }

    void slowDisk(SimulatedServer node, int ms) {
        syncMs.put(node, ms);
        node.disk().syncMs(ms);
    }

    void start(SimulatedServer node) {
        node.startWith(directives.getOrDefault(node, Map.of()).entrySet().stream()
                .flatMap(directive -> Stream.of("--" + directive.getKey(), directive.getValue())).toArray(String[]::new));
        if (syncMs.containsKey(node)) {
            node.disk().syncMs(syncMs.get(node));
        }
    }

    /** One kill takes long enough for an election, so all nodes stop first. */
    void kill(List<SimulatedServer> nodes, boolean withoutPower) {
        nodes.forEach(site::pause);
        nodes.forEach(node -> site.kill(node, withoutPower));
    }

    /** Drops the packets between these nodes and all others, and those of the clients if {@code fromClients} is set. */
    void isolate(List<SimulatedServer> nodes, boolean fromClients) {
        Stream<Host> servers = site.servers().stream().filter(other -> !nodes.contains(other)).map(SimulatedServer::host);
        List<Host> others = Stream.concat(servers, fromClients ? Stream.of(Simulation.outside()) : Stream.empty()).toList();
        nodes.forEach(node -> node.host().bothWays(Host::cutTowards, others.stream()));
    }

    void reconnect(List<SimulatedServer> nodes) {
        reconnect(nodes, site.servers());
    }

    /** Repairs the links to these peers, and to the clients. */
    void reconnect(List<SimulatedServer> nodes, List<SimulatedServer> peers) {
        List<Host> others = Stream.concat(peers.stream().map(SimulatedServer::host), Stream.of(Simulation.outside())).toList();
        nodes.forEach(node -> node.host().bothWays(Host::healTowards, others.stream()));
    }
}
