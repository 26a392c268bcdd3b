package io.granary.tools.cluster;

import io.granary.tools.client.Address;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Surveys put together by hand: each node is added as it tells itself and is then seen so by all others. */
public final class Reports {

    private final List<NodeReport> reports = new ArrayList<>();
    private final List<String> lines = new ArrayList<>();
    private final Map<String, String> zones = new HashMap<>();
    private final Map<String, String> machines = new HashMap<>();
    private final Map<String, String> infos = new HashMap<>();

    static String id(int node) {
        return Integer.toString(node).repeat(40);
    }

    /** @param slots as CLUSTER NODES ends: slots, and in brackets those that are open */
    public Reports primary(int node, String host, long epoch, String slots) {
        return add(node, host, "master", "-", epoch, slots);
    }

    public Reports replica(int node, String host, int primary) {
        return add(node, host, "slave", id(primary), 0, "");
    }

    /** All nodes on a host are in a zone. */
    public Reports zone(String host, String zone) {
        zones.put(host, zone);
        return this;
    }

    /** The nodes with these hosts in their addresses have this {@code machine-name}. */
    public Reports machine(String machine, String... hosts) {
        List.of(hosts).forEach(host -> machines.put(host, machine));
        return this;
    }

    /** Further lines for the INFO of these nodes. */
    Reports info(String lines, int... nodes) {
        Arrays.stream(nodes).forEach(node -> infos.merge(id(node), "\n" + lines, String::concat));
        return this;
    }

    private Reports add(int node, String host, String role, String primary, long epoch, String slots) {
        lines.add(id(node) + " " + host + ":" + (7000 + node) + "@" + (17000 + node) + " " + role + " " + primary + " 0 0 " + epoch
                + " connected " + slots);
        return this;
    }

    /** Everybody answers, and sees what the others say of themselves. */
    public Survey survey() {
        for (String own : lines) {
            List<String> seen = lines.stream().map(line -> line.equals(own)
                    ? line.replaceFirst(" (master|slave) ", " myself,$1 ") : line.replaceAll(" \\[[^]]*]", "")).toList();
            add(String.join("\n", seen));
        }
        return new Survey(List.copyOf(reports));
    }

    /** A node that tells this of the cluster. */
    Reports add(String nodes) {
        List<NodeEntry> known = NodeEntry.parseAll(nodes);
        NodeEntry self = known.stream().filter(NodeEntry::myself).findFirst().orElseThrow();
        reports.add(new NodeReport(self.address(), new Contact.Answered(), self, known, InfoText.parse("cluster_state:ok"),
                InfoText.parse("master_link_status:up\navailability_zone:" + zones.getOrDefault(self.address().host(), "")
                        + "\nmachine_name:" + machines.getOrDefault(self.address().host(), "") + infos.getOrDefault(self.id(), "")),
                0, null));
        return this;
    }

    /** Those added one by one. */
    Survey asAdded() {
        return new Survey(List.copyOf(reports));
    }

    /** A node that does not answer. */
    Reports down(int node, String host) {
        reports.add(new NodeReport(new Address(host, 7000 + node), new Contact.Down("Connection refused"), null, List.of(),
                InfoText.parse(""), InfoText.parse(""), -1, null));
        return this;
    }
}
