package io.granary.tools.cluster;

import io.granary.node.warmup.WarmUp;
import io.granary.tools.client.Access;
import io.granary.tools.client.Connection;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/** Keeps a planned change from bringing clients to a node whose code the JVM has not compiled yet. */
public final class WarmUps {

    /** The longest wait for all nodes together. */
    public static final long LIMIT_MS = WarmUp.Length.DEFAULT.waitMs();

    /** Each request makes the warm-up pause. */
    private static final int POLL_MS = 200;

    private final List<NodeReport> warming;

    public WarmUps(List<NodeReport> nodes) {
        warming = nodes.stream().filter(node -> warmsUp(node.info())).toList();
    }

    public boolean haveEnded() {
        return warming.isEmpty();
    }

    /** Returns when all have ended, or after {@link #LIMIT_MS}: a node that warms up is only slower. */
    public void await(Access access, Consumer<String> say) throws IOException {
        Deadline deadline = Deadline.inMs(LIMIT_MS);
        for (NodeReport node : warming) {
            say.accept("Waiting for the JIT warm-up of " + node.address() + ", at most " + LIMIT_MS / 1000 + " s");
            while (!deadline.passed() && stillWarmsUp(node, access)) {
                Deadline.pause(POLL_MS);
            }
        }
    }

    private static boolean stillWarmsUp(NodeReport node, Access access) {
        try (Connection connection = Connection.open(node.address(), access)) {
            return warmsUp(InfoText.parse(connection.text("INFO", "server")));
        } catch (IOException _) {
            // the next step needs this node, too, and says what its failure means
            return false;
        }
    }

    private static boolean warmsUp(InfoText info) {
        return info.number("rehearsing") == 1;
    }
}
