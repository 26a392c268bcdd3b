package io.granary.node.standalone;

import io.granary.node.client.ClientRegistry;
import io.granary.node.config.StandalonePorts;
import io.granary.node.config.TextSetting;
import io.granary.node.info.InfoSection;
import io.granary.node.info.InfoWriter.Part;
import io.granary.node.info.InfoWriter;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.StandaloneDatabases;
import java.util.List;

/**
 * {@code # Standalone}: the standalone servers inside the cluster, at the port of the cluster. It is shown by default if the node has
 * {@code standalone-port} or keys of a server. The first server has a line for each fact, and every further one a single line.
 */
public final class StandaloneSection implements InfoSection {

    private final List<StandaloneEntrance> entrances;
    private final Keyspace keyspace;
    private final ClientRegistry registry;
    private final TextSetting ports;
    private final TextSetting tlsPorts;

    /** @param entrances those of each server */
    public StandaloneSection(
            List<StandaloneEntrance> entrances, Keyspace keyspace, ClientRegistry registry, TextSetting ports, TextSetting tlsPorts) {
        this.entrances = List.copyOf(entrances);
        this.keyspace = keyspace;
        this.registry = registry;
        this.ports = ports;
        this.tlsPorts = tlsPorts;
    }

    @Override
    public String heading() {
        return "Standalone";
    }

    @Override
    public boolean shownByDefault() {
        for (int server = 0; server < entrances.size(); server++) {
            if (isUsed(server)) {
                return true;
            }
        }
        return false;
    }

    @Override
    public boolean shownWithAll() {
        return shownByDefault();
    }

    private boolean isUsed(int server) {
        return StandalonePorts.of(ports, server) != 0 || StandalonePorts.of(tlsPorts, server) != 0 || keys(server) > 0;
    }

    private long keys(InfoWriter out, int server) {
        return out.reader().seesOthers() ? keys(server) : 0;
    }

    private long keys(int server) {
        return keyspace.clustered() ? keyspace.sizeOfServerForClients(StandaloneDatabases.firstOfServer(server)) : 0;
    }

    private long clients(int server) {
        return registry.sums().ofServer(server);
    }

    @Override
    public void write(InfoWriter out) {
        StandaloneEntrance first = entrances.getFirst();
        out.field("standalone_port", StandalonePorts.of(ports, 0))
                .field("standalone_tls_port", StandalonePorts.of(tlsPorts, 0))
                .field("standalone_served", first.isServedHere())
                .field("standalone_keys", keys(out, 0))
                .field("standalone_clients", clients(0))
                .field("standalone_joins", first.joins())
                .field("standalone_joined_bytes", first.bytes());
        for (int server = 1; server < entrances.size(); server++) {
            if (isUsed(server)) {
                StandaloneEntrance entrance = entrances.get(server);
                out.parts("standalone" + (server + 1), Part.of("port", StandalonePorts.of(ports, server)),
                        Part.of("tls_port", StandalonePorts.of(tlsPorts, server)), Part.of("served", entrance.isServedHere() ? 1 : 0),
                        Part.of("keys", keys(out, server)), Part.of("clients", clients(server)), Part.of("joins", entrance.joins()),
                        Part.of("joined_bytes", entrance.bytes()));
            }
        }
    }
}
