package io.granary.tools.loader;

import com.google.common.collect.Sets;
import io.granary.modules.timeseries.storage.Links;
import io.granary.node.config.Latin1;
import io.granary.resp.Frame;
import io.granary.slots.SlotTags;
import io.granary.slots.keyspace.ValueType;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.Databases;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.cluster.NodeReport;
import java.io.IOException;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Passes the side state of a running server to a {@link SideStateCheck}. It scans all keys of a server that has time series. */
public final class ServerSideState {

    private static final int KEYS_AT_ONCE = 1000;

    /** Gets some series that have rules. */
    @FunctionalInterface
    public interface Sources {
        void accept(int database, List<Links> sources) throws IOException;
    }

    @FunctionalInterface
    private interface Page {
        void accept(Databases.Node server, TargetDatabase database, List<String> keys) throws IOException;
    }

    private final Connection server;
    private final InfoText info;
    private final int standaloneServer;
    private final SideStateCheck check;
    private boolean hasSeries;

    /**
     * Creates a reader that has not begun.
     *
     * @param server has selected database 0
     * @param standaloneServer as in {@link TargetDatabase}
     */
    public ServerSideState(Connection server, InfoText info, int standaloneServer, SideStateCheck check) {
        this.server = server;
        this.info = info;
        this.standaloneServer = standaloneServer;
        this.check = check;
    }

    /** @throws ErrorReply if the user may not read the rules */
    public void checkRules(Sources further) throws IOException {
        if (!SeriesLinks.areKnown(server)) {
            return;
        }
        scan(List.of("TYPE", ValueType.TIME_SERIES.text()), (node, database, keys) -> {
            hasSeries = true;
            Collection<Links> found = SeriesLinks.read(node, keys).values();
            found.forEach(links -> check.links(database, links));
            further.accept(database.index(), found.stream().filter(links -> !links.rules().isEmpty()).toList());
        });
    }

    /** Follows {@link #checkRules}. */
    public void checkSettings() throws IOException {
        check.settings().compare(server, hasSeries, check);
    }

    /**
     * Scans all keys only if a node refuses an attribute.
     *
     * @return the attributes that the server may have, and that a node refuses
     */
    public Set<SideState> checkAttributes() throws IOException {
        AttributeReader attributes = new AttributeReader(server);
        Set<SideState> refused = EnumSet.noneOf(SideState.class);
        for (SideState attribute : Sets.union(attributes.readable(), attributes.denied().keySet())) {
            if (isRefused(attribute)) {
                refused.add(attribute);
            }
        }
        // a replication stream has the attributes, whatever the user may read
        attributes.denied().forEach((attribute, error) -> {
            if (!check.isCopiedByNodes() || refused.contains(attribute)) {
                hidden(attribute, error);
            }
        });
        Set<SideState> sought = Sets.intersection(refused, attributes.readable());
        try {
            if (!sought.isEmpty()) {
                scan(List.of(), (node, database, names) -> {
                    List<LoadedKey> keys = names.stream().map(name -> new LoadedKey(Latin1.bytes(name))).toList();
                    attributes.read(node, keys);
                    for (LoadedKey key : keys) {
                        check.attributes(database, key);
                    }
                });
            }
        } catch (ErrorReply error) {
            sought.forEach(attribute -> hidden(attribute, String.valueOf(error.getMessage())));
        }
        return refused;
    }

    private void hidden(SideState attribute, String error) {
        check.found(attribute, "the old server does not show which keys have a " + attribute + ": " + error);
    }

    private boolean isRefused(SideState attribute) throws IOException {
        SlotTags tags = new SlotTags();
        TargetDatabase first = new TargetDatabase(standaloneServer, 0);
        for (NodeReport primary : check.nodes().survey().answeringOwners()) {
            if (!check.refusal(first, Latin1.bytes("{" + tags.of(primary.slots().toArray()[0]) + "}"), attribute).isEmpty()) {
                return true;
            }
        }
        return false;
    }

    private void scan(List<String> filter, Page page) throws IOException {
        for (int database : Databases.withKeys(info)) {
            Databases.Node node = commands -> Databases.callAllIn(database, server::callAll, commands);
            String cursor = "0";
            do {
                Object[] scan = Stream.concat(Stream.of("SCAN", cursor, "COUNT", KEYS_AT_ONCE), filter.stream()).toArray();
                List<Frame> reply = ErrorReply.check(node.ask(scan)).items();
                cursor = reply.getFirst().text();
                if (!reply.getLast().items().isEmpty()) {
                    page.accept(node, new TargetDatabase(standaloneServer, database),
                            reply.getLast().items().stream().map(Frame::text).toList());
                }
            } while (!cursor.equals("0"));
        }
    }
}
