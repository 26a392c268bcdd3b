package io.granary.node.endurance;

import io.granary.node.trial.JvmNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.stream.Stream;

/** An operator who moves {@link DurableCluster#SLOT} between the shards of two nodes, as redis-cli does. Each step may be repeated. */
record KeyByKeyMove(DurableCluster cluster, JvmNode from, JvmNode to) {

    private static final String SLOT = Integer.toString(DurableCluster.SLOT);

    boolean opens() {
        return target().view().isMine(DurableCluster.SLOT)
                || (sets(target(), "IMPORTING", source()) && sets(source(), "MIGRATING", target()));
    }

    /** Returns whether the source has moved some keys, or has none. */
    boolean moves(int count) {
        try (Connection client = Connection.to(source().port())) {
            Frame keys = client.ask("CLUSTER", "GETKEYSINSLOT", SLOT, Integer.toString(count));
            return !keys.isError() && (keys.items().isEmpty() || migrate(keys.items().stream().map(Frame::text).toList()).equals("OK"));
        } catch (IOException | UncheckedIOException _) {
            return false;
        }
    }

    String migrate(List<String> keys) {
        Stream<String> command = Stream.of("MIGRATE", "127.0.0.1", Integer.toString(target().port()), "", "0", "300", "REPLACE", "KEYS");
        return source().ask(Stream.concat(command, keys.stream()).toArray(String[]::new));
    }

    /** Takes all steps that are left. */
    boolean ends() {
        return opens() && moves(Integer.MAX_VALUE) && sets(target(), "NODE", target()) && sets(source(), "NODE", target());
    }

    static boolean sets(JvmNode node, String state, JvmNode named) {
        return node.accepts("CLUSTER", "SETSLOT", SLOT, state, named.id().hex());
    }

    private JvmNode source() {
        return leaderOf(from);
    }

    private JvmNode target() {
        return leaderOf(to);
    }

    private JvmNode leaderOf(JvmNode node) {
        return cluster.nodes().stream().filter(other -> other.id().equals(node.view().myself().primary())).findAny().orElse(node);
    }
}
