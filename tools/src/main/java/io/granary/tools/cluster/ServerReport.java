package io.granary.tools.cluster;

import io.granary.node.system.Digest;
import io.granary.slots.Slot;
import io.granary.slots.SlotRange;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.ErrorText;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reports on a server without a cluster, and on its replicas. They look like a cluster with one shard, whose primary owns all slots. So
 * each tool that only reads needs no second way. The ID of a server is made from its address, because such servers have no lasting ID.
 */
public final class ServerReport {

    private static final SlotRange ALL_SLOTS = new SlotRange(0, Slot.COUNT - 1);
    private static final String NO_PRIMARY = "-";
    private static final int REPLICAS_MAX = 1000;

    private ServerReport() {}

    /** Whether INFO comes from a server without a cluster. */
    public static boolean isFrom(InfoText info) {
        return info.text("cluster_enabled").equals("0");
    }

    /** Whether the report comes from a port of the server itself, and not from a standalone port of a cluster. */
    public static boolean isOwnPort(NodeReport report) {
        return report.info().fields().values().stream()
                .anyMatch(value -> value.startsWith("name=t") && value.endsWith(",port=" + report.address().port()));
    }

    /** Whether a node was not surveyed because it belongs to no cluster and never can. */
    static boolean isRefusedBy(NodeReport report) {
        return report.contact().says(ErrorText.CLUSTER_DISABLED);
    }

    /** Asks the server at the address, its primary if it is a replica, and all replicas of the primary. */
    static Survey survey(Address address, Access access) {
        NodeReport first = ask(address, access);
        Address primary = first.reachable() ? primaryOf(first.info()) : null;
        NodeReport top = primary == null ? first : ask(primary, access);
        // without the primary, the replica knows the two of them
        List<NodeEntry> known = top.reachable() ? view(top.address(), top.info()) : view(address, first.info());
        // a primary lists only the replicas that are connected
        if (primary != null && first.info().text("master_link_status").equals("down") && first.info().number("master_sync_in_progress") == 0
                && known.stream().noneMatch(entry -> address.equals(entry.address()))) {
            known.add(entry(address, false, primary, false));
        }
        return new Survey(known.stream().map(entry -> {
            Address place = Objects.requireNonNull(entry.address());
            NodeReport report = place.equals(top.address()) ? top : place.equals(address) ? first : ask(place, access);
            return new NodeReport(report.address(), report.contact(), entry, known, report.cluster(), report.info(), keys(report, top),
                    ofServer(report.told()));
        }).toList(), access.caller());
    }

    /** The number of keys that a node has of the server. The replicas of a standalone port also have keys of their cluster. */
    private static long keys(NodeReport node, NodeReport primary) {
        return !node.reachable() || isFrom(node.info()) ? node.keys()
                : StandaloneReport.of(node.info()).stream().filter(server -> server.port() == primary.address().port())
                        .mapToLong(StandaloneReport::keys).findFirst().orElse(node.keys());
    }

    /** The replicas of a standalone port are members of a cluster, but are not asked about it. */
    private static NodeReport ask(Address address, Access access) {
        return NodeReport.of(address, access, false);
    }

    /** Behind a standalone port, a node names the slots of its cluster. Here the server stands for all slots. */
    public static @Nullable List<NodeProblem> ofServer(@Nullable List<NodeProblem> told) {
        return told == null ? null : told.stream().map(problem -> problem.slots().isEmpty() ? problem : problem.in(SlotSet.ALL)).toList();
    }

    /** The server, its primary and its replicas, as CLUSTER NODES would list them. */
    public static List<NodeEntry> view(Address address, InfoText info) {
        List<NodeEntry> entries = new ArrayList<>();
        Address primary = primaryOf(info);
        entries.add(entry(address, true, primary, true));
        if (primary != null) {
            entries.addFirst(entry(primary, false, null, info.text("master_link_status").equals("up")));
            return entries;
        }
        // a standalone port has another name for them, because its clients cannot read there
        String field = info.text("owner_copy0").isEmpty() ? "slave" : "owner_copy";
        for (int i = 0; i < REPLICAS_MAX && !info.text(field + i).isEmpty(); i++) {
            InfoText replica = info.parts(field + i);
            if (replica.number("port") > 0) {
                entries.add(entry(new Address(replica.text("ip"), (int) replica.number("port")), false, address, true));
            }
        }
        return entries;
    }

    private static @Nullable Address primaryOf(InfoText info) {
        return info.text("role").equals("slave") && info.number("master_port") > 0
                ? new Address(info.text("master_host"), (int) info.number("master_port")).resolved() : null;
    }

    private static NodeEntry entry(Address address, boolean myself, @Nullable Address primary, boolean connected) {
        String role = primary == null ? "master" : "slave";
        return new NodeEntry(id(address), address, 0, "", myself ? Set.of("myself", role) : Set.of(role),
                primary == null ? NO_PRIMARY : id(primary), 0, connected, primary == null ? List.of(ALL_SLOTS) : List.of(), List.of());
    }

    /** Stands for a server, which has no lasting ID. */
    public static String id(Address address) {
        return Digest.SHA_1.hex(address.toString().getBytes(StandardCharsets.UTF_8));
    }
}
