package io.granary.node.keymigration;

import io.granary.gossip.ClusterView;
import io.granary.resp.RequestEncoder;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Asks the target of a transfer what it is, on a connection of its own. Not for an event loop. */
final class TargetFacts {

    private static final int LINES_MAX = 100;

    private TargetFacts() {}

    /**
     * Whether the target is a node of this cluster. Asks for its ID if no node has this address: redis-cli uses the name of the host that
     * its user has typed.
     */
    static boolean isMember(TransferServices services, Transfer transfer) throws TransferException {
        if (KeyMigration.target(services, transfer) != null) {
            return true;
        }
        String id = ask(services, transfer, "CLUSTER", "MYID").getFirst();
        ClusterView view = services.view().get();
        return view != null && view.nodes().stream().anyMatch(node -> node.id().hex().equals(id));
    }

    /** The name and the version of the target, such as {@code redis 8.8.0}; null if it does not tell them. */
    static @Nullable String version(TransferServices services, Transfer transfer) throws TransferException {
        List<String> info = ask(services, transfer, "INFO", "server");
        return Stream.of("granary", "valkey", "redis").flatMap(name -> info.stream().filter(line -> line.startsWith(name + "_version:")))
                .map(line -> line.replace("_version:", " ")).findFirst().orElse(null);
    }

    /** The lines of a reply that is a string or an error. */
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
            return lines;
        }
    }
}
