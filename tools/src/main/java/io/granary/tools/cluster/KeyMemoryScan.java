package io.granary.tools.cluster;

import io.granary.resp.Frame;
import io.granary.resp.Frame.ErrorFrame;
import io.granary.resp.Frame.IntegerFrame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/** Measures all keys of one node with SCAN and MEMORY USAGE. It reads a few thousand keys per second, so that clients are not delayed. */
public final class KeyMemoryScan {

    private static final int KEYS_PER_STEP = 100;
    private static final long PAUSE_MS = 20;
    private static final String BEGIN = "0";

    private final Address node;
    private final Access access;
    private final KeyMemory memory;
    private final BooleanSupplier stopped;
    private final List<String> problems = new ArrayList<>();
    private long refusedKeys;
    private String lastRefusal = "";

    private KeyMemoryScan(Address node, Access access, KeyMemory memory, BooleanSupplier stopped) {
        this.node = node;
        this.access = access;
        this.memory = memory;
        this.stopped = stopped;
    }

    /**
     * Adds the keys of all databases of a primary, including those of the standalone servers that it serves.
     *
     * @return the reasons why keys are missing, each with the node's address
     */
    public static List<String> run(Address node, Access access, KeyMemory memory, BooleanSupplier stopped) {
        return new KeyMemoryScan(node, access, memory, stopped).run();
    }

    /** Measures the primaries of a survey in parallel. Returns the reasons why keys are missing. */
    public static List<String> run(Survey survey, Access access, KeyMemory memory) {
        List<NodeReport> owners = survey.owners().stream()
                .filter(owner -> owner.reachable() || !survey.covered().containsAll(owner.slots())).toList();
        return Together.map(owners, owner -> owner.reachable() ? run(owner, access, memory)
                : List.of(owner.address() + ": " + owner.problem())).stream().flatMap(List::stream).toList();
    }

    /** Keys that move to a primary that was already scanned are missed. */
    private static List<String> run(NodeReport owner, Access access, KeyMemory memory) {
        List<String> problems = run(owner.address(), access, memory, () -> false);
        return problems.isEmpty() && !NodeReport.of(owner.address(), access).slots().equals(owner.slots())
                ? List.of(owner.address() + ": its slots have changed during the measurement") : problems;
    }

    private List<String> run() {
        try {
            for (NodeDatabase database : NodeDatabase.withKeys(node, access, problems::add)) {
                scan(database);
            }
        } catch (IOException failure) {
            problems.add(node + ": " + Reason.of(failure));
        }
        if (refusedKeys > 0) {
            problems.add(node + ": MEMORY USAGE failed for " + refusedKeys + " of its keys: " + lastRefusal);
        }
        return List.copyOf(problems);
    }

    private void scan(NodeDatabase database) throws IOException {
        try (Connection connection = database.connect(node, access)) {
            String cursor = BEGIN;
            while (!stopped.getAsBoolean()) {
                List<Frame> reply = connection.call("SCAN", cursor, "COUNT", KEYS_PER_STEP).items();
                measure(connection, database, reply.get(1).items().stream().map(key -> ((Frame.Bulk) key).bytes()).toList());
                cursor = reply.getFirst().text();
                if (cursor.equals(BEGIN)) {
                    break;
                }
                Deadline.pause(PAUSE_MS);
            }
        }
    }

    /** A key that was deleted after SCAN has returned it has no size, and is not counted. */
    private void measure(Connection connection, NodeDatabase database, List<byte[]> keys) throws IOException {
        List<Object[]> requests = new ArrayList<>();
        for (byte[] key : keys) {
            requests.add(new Object[] {"TYPE", key});
            requests.add(new Object[] {"MEMORY", "USAGE", key});
        }
        List<Frame> replies = connection.callAll(requests);
        for (int i = 0; i < keys.size(); i++) {
            Frame type = replies.get(2 * i);
            Frame size = replies.get(2 * i + 1);
            if (size instanceof IntegerFrame(long bytes)) {
                memory.add(new KeyMemory.Key(keys.get(i), type instanceof ErrorFrame ? "unknown" : type.text(), database, bytes));
            } else if (size instanceof ErrorFrame error) {
                refusedKeys++;
                lastRefusal = error.message();
            }
        }
    }
}
