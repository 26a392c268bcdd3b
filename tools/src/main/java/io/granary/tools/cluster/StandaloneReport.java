package io.granary.tools.cluster;

import io.granary.slots.keyspace.StandaloneDatabases;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * What a node reports of a standalone server inside the cluster.
 *
 * @param port the port for its clients, or the one for TLS if there is no other; 0 for none
 * @param served whether the node serves it
 */
public record StandaloneReport(int port, boolean served, long keys) {

    /** The servers that the node has a port for, or keys of, and all before them. */
    public static List<StandaloneReport> of(InfoText info) {
        List<StandaloneReport> servers = new ArrayList<>();
        if (info.text("standalone_port").isEmpty()) {
            return servers;
        }
        servers.add(new StandaloneReport(port(info.text("standalone_port"), info.text("standalone_tls_port")),
                info.text("standalone_served").equals("1"), info.number("standalone_keys")));
        for (int number = 2; number <= StandaloneDatabases.SERVERS; number++) {
            InfoText parts = info.parts("standalone" + number);
            if (!parts.text("port").isEmpty()) {
                while (servers.size() < number - 1) {
                    servers.add(new StandaloneReport(0, false, 0));
                }
                servers.add(new StandaloneReport(
                        port(parts.text("port"), parts.text("tls_port")), parts.text("served").equals("1"), parts.number("keys")));
            }
        }
        return servers;
    }

    /**
     * The keys of each server that a node of a cluster serves, by the server's number from 1. Empty if INFO comes from a standalone port,
     * where the keys are in the usual databases.
     */
    public static Map<Integer, Long> servedKeys(InfoText info) {
        List<StandaloneReport> servers = ServerReport.isFrom(info) ? List.of() : of(info);
        Map<Integer, Long> keys = new TreeMap<>();
        for (int i = 0; i < servers.size(); i++) {
            if (servers.get(i).served()) {
                keys.put(i + 1, servers.get(i).keys());
            }
        }
        return keys;
    }

    /** The clients of all servers that the node serves. */
    public static long clients(InfoText info) {
        // a missing field is negative
        return Math.max(0, info.number("standalone_clients")) + IntStream.rangeClosed(2, StandaloneDatabases.SERVERS)
                .mapToLong(number -> Math.max(0, info.parts("standalone" + number).number("clients"))).sum();
    }

    private static int port(String plain, String tls) {
        return Integer.parseInt(plain.equals("0") && !tls.isEmpty() ? tls : plain);
    }
}
