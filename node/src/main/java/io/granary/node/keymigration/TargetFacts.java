package io.granary.node.keymigration;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.resp.RequestEncoder;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds out what the target of a transfer is. Not for an event loop. */
final class TargetFacts {

    private static final int LINES_MAX = 100;

    private TargetFacts() {}

    /** Whether the target is a node of this cluster. */
    static boolean isMember(TransferServices services, Transfer transfer) throws TransferException {
        return byAddress(services, transfer) != null || byId(services, ask(services, transfer, "CLUSTER", "MYID").getFirst()) != null;
    }

    /**
     * The node of this cluster to which a transfer goes; null if it goes to another server. Asks for its ID if no node has this address:
     * redis-cli uses the name of the host that its user has typed.
     *
     * @param target is logged in, and has no unread answers
     */
    static @Nullable NodeView member(TransferServices services, Transfer transfer, TargetConnection target) throws TransferException {
        NodeView known = byAddress(services, transfer);
        return known != null || services.view().get() == null ? known : byId(services, target.nodeId(transfer.timeoutMs()));
    }

    private static @Nullable NodeView byId(TransferServices services, String id) {
        ClusterView view = services.view().get();
        return view == null ? null : view.nodes().stream().filter(node -> node.id().hex().equals(id)).findFirst().orElse(null);
    }

    /** Finds a member also for a user who may not ask for its ID. */
    private static @Nullable NodeView byAddress(TransferServices services, Transfer transfer) {
        ClusterView view = services.view().get();
        if (view == null) {
            return null;
        }
        boolean tls = services.tls().forCluster();
        return view.nodes().stream()
                .filter(node -> node.ip().equals(transfer.host()) || node.hostname().equals(transfer.host()))
                .filter(node -> (tls ? node.tlsPort() : node.port()) == transfer.port())
                .findFirst().or(() -> view.nodes().stream().filter(node -> isToldAs(node, transfer, tls)).findFirst()).orElse(null);
    }

    /** Whether a transfer goes to the address that clients are told for a node. Programs that move slots know only this one. */
    private static boolean isToldAs(NodeView node, Transfer transfer, boolean tls) {
        return node.toldPort(tls) == transfer.port()
                && List.of(node.toldIp(false), node.toldIp(true), node.hostname()).contains(transfer.host());
    }

    /** The name and the version of the target, such as {@code redis 8.8.0}; null if it does not tell them. */
    static @Nullable String version(TransferServices services, Transfer transfer) throws TransferException {
        List<String> info = ask(services, transfer, "INFO", "server");
        return Stream.of("granary", "valkey", "redis").flatMap(name -> info.stream().filter(line -> line.startsWith(name + "_version:")))
                .map(line -> line.replace("_version:", " ")).findFirst().orElse(null);
    }

    /** Asks on a connection of its own. Returns the lines of a reply that is a string or an error. */
    private static List<String> ask(TransferServices services, Transfer transfer, String... request) throws TransferException {
        long timeoutMs = transfer.timeoutMs();
        try (TargetConnection target =
                TargetConnection.open(transfer.host(), transfer.port(), services.source(), services.tls(), timeoutMs)) {
            byte[] login = transfer.login();
            if (login != null) {
                target.write(MemorySegment.ofArray(login), timeoutMs);
            }
            target.write(MemorySegment.ofArray(RequestEncoder.encode(request)), timeoutMs);
            target.flush(timeoutMs);
            String greeting = login == null ? "" : target.readLine(timeoutMs);
            if (greeting.startsWith("-")) {
                throw TransferException.refused(greeting.substring(1));
            }
            String head = target.readLine(timeoutMs);
            if (!head.matches("\\$[1-9]\\d{0,4}")) {
                return List.of(head);
            }
            // A section of INFO ends with an empty line.
            List<String> lines = new ArrayList<>(List.of(target.readLine(timeoutMs)));
            while (lines.getFirst().startsWith("#") && !lines.getLast().isEmpty() && lines.size() < LINES_MAX) {
                lines.add(target.readLine(timeoutMs));
            }
            return Collections.unmodifiableList(lines);
        }
    }
}
