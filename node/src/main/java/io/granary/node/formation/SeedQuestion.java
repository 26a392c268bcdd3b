package io.granary.node.formation;

import io.granary.node.formation.SeedReport.Silent;
import io.granary.node.formation.SeedReport.Told;
import io.granary.node.network.NodeConnection;
import io.granary.node.network.NodeConnector;
import io.granary.node.system.Clock;
import io.granary.node.system.IpAddress;
import io.granary.resp.Frame;
import io.granary.resp.RequestEncoder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One exchange with a seed over its port for clients, until a deadline in the clock's nanoseconds. */
record SeedQuestion(InetAddress address, int port, Clock clock, long deadline) {

    private static final String ZONE = "availability-zone";

    /**
     * Asks the node at this address for its identity and the nodes that it knows. Returns before the deadline, with an answer or
     * the reason why there is none.
     */
    SeedReport ask(NodeConnector nodes) {
        try (NodeConnection connection = nodes.openSeed(new InetSocketAddress(address, port), leftMs())) {
            return ask(connection);
        } catch (IOException | IllegalArgumentException failure) {
            return new Silent(failure.getMessage() == null ? failure.toString() : failure.getMessage());
        }
    }

    private SeedReport ask(NodeConnection connection) throws IOException {
        List<String> directives = new ArrayList<>(List.of("CONFIG", "GET"));
        directives.addAll(FormationSettings.DIRECTIVES);
        directives.addAll(List.of(ZONE, Machines.DIRECTIVE));
        Frame settings = connection.ask(leftMs(), RequestEncoder.encode(directives.toArray(String[]::new)));
        if (settings.isError() && !connection.isOpen()) {
            // a node in protected mode replies with the reason and closes the connection
            return new Silent(settings.text());
        }
        Map<String, String> values = values(settings);
        return switch (connection.ask(leftMs(), RequestEncoder.encode("CLUSTER", "NODES"))) {
            case Frame.Bulk nodes -> new Told(
                    IpAddress.text(address), port, plan(values), values.getOrDefault(ZONE, ""), values.getOrDefault(Machines.DIRECTIVE, ""),
                    Member.parse(nodes.text()));
            case Frame.ErrorFrame error -> new Silent(error.text());
            case Frame other -> new Silent("unexpected reply: " + other.getClass().getSimpleName());
        };
    }

    /** The seed's settings as {@link FormationSettings#text}; empty if it has not told them. */
    private static String plan(Map<String, String> values) {
        return FormationSettings.DIRECTIVES.stream().flatMap(name -> Stream.ofNullable(values.get(name))).collect(Collectors.joining(" "));
    }

    /** The values in the reply of CONFIG GET. */
    private static Map<String, String> values(Frame reply) {
        if (!(reply instanceof Frame.Array(List<Frame> items))) {
            return Map.of();
        }
        Map<String, String> values = new HashMap<>();
        for (int i = 0; i + 1 < items.size(); i += 2) {
            if (items.get(i) instanceof Frame.Bulk name && items.get(i + 1) instanceof Frame.Bulk value) {
                values.put(name.text(), value.text());
            }
        }
        return Collections.unmodifiableMap(values);
    }

    /** The time until the deadline, in milliseconds. */
    private int leftMs() {
        return (int) Math.max(1, TimeUnit.NANOSECONDS.toMillis(deadline - clock.nanos()));
    }
}
