package io.granary.tools.following;

import io.granary.resp.Frame;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.Replies;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What a Sentinel says about a server that it monitors. Only the CLI asks Sentinels. After a failover, the nodes find the next primary
 * among the replicas, and accept it because of its history.
 *
 * @param absentReplicas the replicas that the Sentinel remembers, and that do not answer it
 */
public record MonitoredServer(String name, Address primary, List<Address> absentReplicas) {

    /** An entry of SENTINEL MASTERS or SENTINEL REPLICAS. */
    private record Instance(String name, String host, int port, List<String> flags) {

        static Instance of(Frame entry) {
            Map<String, String> fields = Replies.texts(entry);
            return new Instance(fields.getOrDefault("name", ""), fields.getOrDefault("ip", ""),
                    Integer.parseInt(fields.getOrDefault("port", "0")), List.of(fields.getOrDefault("flags", "").split(",")));
        }

        Address address() {
            return new Address(host, port);
        }

        boolean isDown() {
            return flags.contains("s_down");
        }
    }

    /** @param name null for the only server of the Sentinel */
    public static MonitoredServer ask(Connection sentinel, @Nullable String name) throws IOException {
        Instance primary = choose(sentinel.call("SENTINEL", "MASTERS").items().stream().map(Instance::of).toList(), name);
        if (primary.isDown() || primary.flags().contains("failover_in_progress")) {
            throw new IOException("the primary " + primary.address() + " of " + primary.name()
                    + " is down, or is being replaced. Try again after the failover");
        }
        // port 0 is a cluster that follows the server, or has done so
        List<Address> absent = sentinel.call("SENTINEL", "REPLICAS", primary.name()).items().stream().map(Instance::of)
                .filter(replica -> replica.isDown() && replica.port() != 0).map(Instance::address).toList();
        return new MonitoredServer(primary.name(), primary.address(), absent);
    }

    private static Instance choose(List<Instance> all, @Nullable String name) throws IOException {
        List<Instance> matching = all.stream().filter(each -> name == null || each.name().equals(name)).toList();
        if (matching.size() != 1) {
            throw new IOException(all.isEmpty() ? "it monitors no server"
                    : "it monitors " + all.stream().map(Instance::name).sorted().collect(Collectors.joining(", "))
                            + ". Choose one with --sentinel-name");
        }
        return matching.getFirst();
    }
}
