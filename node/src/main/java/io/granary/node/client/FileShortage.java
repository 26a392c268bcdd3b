package io.granary.node.client;

import io.granary.node.config.OpenFiles;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Errors;
import io.granary.slots.keyspace.StandaloneDatabases;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The open files that a node lacks to give its standalone servers to another node. It would pass on each client that is connected to it,
 * and needs a second socket for that. A client without one loses its connection.
 */
public record FileShortage(long clients, long missingFiles) {

    /** The shortage if the node gave up these slots now; null if there is none. From any thread. */
    public static @Nullable FileShortage of(ClientRegistry registry, SlotSet slots) {
        Predicate<ClientSession> staying = session -> session.standalone() && !session.profile().passedOn()
                && slots.contains(StandaloneDatabases.slotOfServer(session.standaloneServer()));
        if (!registry.forwardsClients() || !registry.any(staying)) {
            return null;
        }
        long clients = registry.all().stream().filter(staying).count();
        long missing = OpenFiles.missingFor(clients);
        return missing > 0 ? new FileShortage(clients, missing) : null;
    }

    /** Refuses a move of slots that would close connections. */
    public static void refuseMove(ClientRegistry registry, SlotSet slots) {
        FileShortage shortage = of(registry, slots);
        if (shortage != null) {
            throw Errors.err("The source " + shortage.cause() + ". Raise its limit, for example with prlimit");
        }
    }

    /** A clause that continues the name of the node. */
    public String cause() {
        return "needs " + missingFiles + " more open files (ulimit -n) to pass on the " + clients
                + " clients of its standalone port to another owner";
    }
}
