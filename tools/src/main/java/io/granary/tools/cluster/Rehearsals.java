package io.granary.tools.cluster;

import io.granary.node.rehearsal.Rehearsal;
import io.granary.tools.client.Access;
import io.granary.tools.client.Connection;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/** Keeps a planned change from bringing clients to a node whose code the JVM has not compiled yet. */
public final class Rehearsals {

    /** The longest wait for all nodes together. */
    public static final long LIMIT_MS = Rehearsal.Length.USUAL.waitMs();

    /** Each question lets the rehearsal rest. */
    private static final int POLL_MS = 200;

    private final List<NodeReport> rehearsing;

    public Rehearsals(List<NodeReport> nodes) {
        rehearsing = nodes.stream().filter(node -> rehearses(node.info())).toList();
    }

    public boolean areOver() {
        return rehearsing.isEmpty();
    }

    /** Returns when all have ended, or after {@link #LIMIT_MS}: a node that rehearses is only slower. */
    public void await(Access access, Consumer<String> say) throws IOException {
        Deadline deadline = Deadline.inMs(LIMIT_MS);
        for (NodeReport node : rehearsing) {
            say.accept("Waiting for the JIT warm-up of " + node.address() + ", at most " + LIMIT_MS / 1000 + " s");
            while (!deadline.passed() && stillRehearses(node, access)) {
                Deadline.pause(POLL_MS);
            }
        }
    }

    private static boolean stillRehearses(NodeReport node, Access access) {
        try (Connection connection = Connection.open(node.address(), access)) {
            return rehearses(InfoText.parse(connection.text("INFO", "server")));
        } catch (IOException _) {
            // the next step needs this node, too, and says what its failure means
            return false;
        }
    }

    private static boolean rehearses(InfoText info) {
        return info.number("rehearsing") == 1;
    }
}
