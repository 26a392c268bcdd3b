package io.granary.node.features.following.takeover;

import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.link.Json;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.following.link.UpstreamServers;
import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.node.network.NodeConnection;
import io.granary.resp.Frame;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The part of a take-over at one primary of the upstream and at its replicas. A <i>gap</i> is a way in which these servers could still
 * accept writes afterwards. A <i>warning</i> is anything else that the operator has to know. For one thread at a time.
 */
final class ShardWrites implements AutoCloseable {

    private static final int SERVERS_MAX = 32;
    private static final String REFUSED = "NOREPLICAS";

    private final FollowPlan plan;
    private final LinkServices services;
    private final UpstreamWrites primary;
    /** The primary, its replicas, and theirs. */
    private final List<UpstreamWrites> servers = new ArrayList<>();
    private final List<UpstreamWrites> saved = new ArrayList<>();
    private final List<UpstreamWrites> savedAclFiles = new ArrayList<>();
    private final List<String> gaps = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();
    private long offset;

    ShardWrites(Server server, FollowPlan plan, LinkServices services) throws IOException {
        this.plan = plan;
        this.services = services;
        primary = new UpstreamWrites(server, plan, services);
        servers.add(primary);
    }

    UpstreamWrites primary() {
        return primary;
    }

    List<String> gaps() {
        return gaps;
    }

    List<String> warnings() {
        return warnings;
    }

    /** The end of the primary's log after the last write. */
    long offset() {
        return offset;
    }

    /**
     * Finds the gaps and the warnings, and changes nothing. Fails if a take-over would fail.
     *
     * @param remembered the servers that the shard has had recently
     * @param promoted the replicas that were promoted before that
     */
    void examine(List<Server> remembered, List<Server> promoted) throws IOException {
        List<String> indexes = primary.indexes();
        if (indexes == null) {
            warnings.add("the cluster does not follow the definitions of search indexes, and cannot name them, because the user may not "
                    + "run FT._LIST");
        } else if (!indexes.isEmpty()) {
            warnings.add("the cluster may lack these search indexes, because it does not follow changes of definitions: "
                    + String.join(", ", indexes)
                    + ". After the take-over, create those that FT._LIST does not show, with their aliases, synonyms and dictionaries");
        }
        connectToReplicas();
        requireOnePrimary(remembered);
        promoted.stream().filter(this::isPromoted).forEach(server -> gaps.add(server + " was a replica of " + primary.server()
                + ", and is a primary now. The cluster does not get its writes"));
        // no gap, because a failover or the operator may have removed the server
        missing(remembered).forEach(server -> warnings.add(server + " is not connected to " + primary.server()
                + " as a replica now, so a take-over does not make it refuse writes. Make sure that no application writes there"));
        for (UpstreamWrites each : servers) {
            try {
                each.prepareRefusal();
            } catch (NodeConnection.Refusal refusal) {
                gaps.add(each.server() + " does not allow CONFIG, so it cannot refuse writes (" + refusal.text().strip() + ")");
            }
            prepareRefusalOfReads(each);
            if (each.canRefuse() && !each.canRefuseScripts()) {
                gaps.add(each.server() + " is older than Redis 7, so its scripts can write although it refuses other writes");
            }
            if (each.canRefuse() && !each.hasConfigurationFile()) {
                warnings.add(each.server() + " has no configuration file, so after a take-over it refuses writes only until it restarts");
            }
        }
        String unpaused = primary.dryRunPause();
        if (unpaused != null) {
            gaps.add(primary.server() + " does not allow CLIENT PAUSE in a transaction, so it cannot let writes wait (" + unpaused + ")");
        }
        primary.probe().stream().filter(reply -> reply.isError() && !isRefusal(reply)).findFirst().ifPresent(error -> gaps.add(
                primary.server() + " does not allow DEL and EVAL of a key granary:probe:*, which prove that it refuses writes ("
                        + error.text().strip() + ")"));
    }

    private void prepareRefusalOfReads(UpstreamWrites server) throws IOException {
        String reason = "it cannot refuse writes";
        try {
            if (server.canRefuse()) {
                server.reads().prepareRefusal();
                return;
            }
        } catch (NodeConnection.Refusal refusal) {
            reason = refusal.text().strip();
        }
        warnings.add(server.server() + " cannot refuse reads, so after a take-over its clients get stale values without an error. "
                + "Shut it down then (" + reason + ")");
    }

    /** After a failover by Sentinel, the former primary keeps its role for some seconds, while the applications write to the new one. */
    private void requireOnePrimary(List<Server> remembered) throws IOException {
        for (Server server : unreached(Stream.concat(remembered.stream(), listedReplicas().stream()).distinct().toList())) {
            if (isPromoted(server)) {
                throw new IOException("the old side has two primaries: the replica " + server
                        + " was promoted, and the cluster still follows "
                        + primary.server() + ". Try again when one of them is a replica of the other, or is shut down");
            }
        }
    }

    private boolean isPromoted(Server server) {
        return UpstreamServers.isPromoted(server, primary.id(), plan, services);
    }

    void connectToReplicas() {
        for (int i = 0; i < servers.size(); i++) {
            UpstreamWrites parent = servers.get(i);
            for (Server address : parent.replicas()) {
                try {
                    servers.add(openReplica(address, parent));
                } catch (IOException failure) {
                    gaps.add("the replica " + address + " would accept writes after a failover (" + failure.getMessage() + ")");
                }
            }
        }
    }

    /** The servers to which this object has no connection. */
    private List<Server> unreached(List<Server> candidates) {
        return candidates.stream().filter(address -> servers.stream().noneMatch(each -> each.server().equals(address))).toList();
    }

    private List<Server> listedReplicas() {
        return servers.stream().flatMap(each -> each.replicas().stream()).toList();
    }

    private List<Server> missing(List<Server> remembered) {
        return unreached(remembered).stream().filter(address -> !listedReplicas().contains(address)).toList();
    }

    private UpstreamWrites openReplica(Server address, UpstreamWrites parent) throws IOException {
        if (servers.size() == SERVERS_MAX) {
            throw new IOException("a take-over changes at most " + SERVERS_MAX + " servers of a shard");
        }
        UpstreamWrites replica = new UpstreamWrites(address, plan, services);
        if (!replica.isReplicaOf(parent)) {
            replica.close();
            throw new IOException("the server at this address is not in sync with " + parent.server());
        }
        return replica;
    }

    private List<UpstreamWrites> replicas() {
        return servers.subList(1, servers.size());
    }

    private static boolean isRefusal(Frame reply) {
        // the error of a script may begin with other words
        return reply.isError() && reply.text().contains(REFUSED);
    }

    void pause(int ms) throws IOException {
        offset = primary.pause(ms);
    }

    /** The replicas come last, so that none of them refuses writes unless its primary does. */
    void refuse() throws IOException {
        if (!primary.pausesEverything()) {
            offset = primary.refuse();
        }
        for (UpstreamWrites replica : replicas()) {
            replica.refuseAsReplica();
        }
    }

    /** The servers that {@link #refuse} changes. */
    List<Server> refusing() {
        return servers.stream().filter(UpstreamWrites::canRefuse).map(UpstreamWrites::server).toList();
    }

    /** Ends the pause, and fails unless the primary refuses a plain write and a script, and all servers keep refusing. */
    void proveRefusal() throws IOException {
        primary.resume();
        for (Frame reply : primary.probe()) {
            if (!isRefusal(reply)) {
                throw new IOException(primary.server() + " should refuse writes, but answers one with " + reply.text());
            }
        }
        for (UpstreamWrites each : servers) {
            try {
                if (!each.keepsRefusing()) {
                    throw new IOException(each.server() + " accepts writes again; try again");
                }
            } catch (NodeConnection.Refusal _) {
                // the user may not end connections, and conclude() warns of that
            }
        }
    }

    /** Fails unless each server that allows it refuses reads. The servers refuse writes, and the cluster has their last changes. */
    void refuseReads() throws IOException {
        for (UpstreamWrites each : servers.stream().filter(server -> server.reads().canRefuse()).toList()) {
            Frame reply = each.reads().refuse();
            if (!reply.isError()) {
                throw new IOException(each.server() + " should refuse reads, but answers DBSIZE with " + reply.text());
            }
        }
    }

    /** The cluster has taken over. Nothing can undo that, so each failure becomes a warning. */
    void conclude() {
        for (UpstreamWrites each : servers) {
            try {
                each.disconnectClients();
            } catch (IOException failure) {
                warnings.add("blocked clients and subscribers still wait at " + each.server() + " (" + failure.getMessage() + ")");
            }
            try {
                if (each.canRefuse() && each.hasConfigurationFile()) {
                    each.saveSettings();
                    saved.add(each);
                }
            } catch (IOException failure) {
                warnings.add(each.server() + " refuses writes only until it restarts (" + failure.getMessage() + ")");
            }
            try {
                if (saved.contains(each) && each.reads().canRefuse() && each.reads().saveAclFile()) {
                    savedAclFiles.add(each);
                }
            } catch (IOException failure) {
                warnings.add(each.server() + " refuses reads only until it restarts (" + failure.getMessage() + ")");
            }
        }
        try {
            if (primary.canRefuse()) {
                primary.resume();
            }
        } catch (IOException _) {
            // the pause ends by itself
        }
    }

    /** Names the replicas that {@link #accept} misses, for a runner that does not know what an earlier take-over has changed. */
    void warnOfMissedReplicas(List<Server> remembered) {
        unreached(listedReplicas()).forEach(server -> warnOfRefusal(server, "this node cannot use it"));
        missing(remembered).forEach(server -> warnOfRefusal(server, "it is not connected to " + primary.server()));
    }

    /** The servers that refuse writes now. The primary is asked last, because a take-over changes it first. */
    List<UpstreamWrites> findRefusals() throws IOException {
        List<UpstreamWrites> found = new ArrayList<>();
        for (UpstreamWrites replica : replicas()) {
            try {
                if (replica.refuses()) {
                    found.add(replica);
                }
            } catch (IOException failure) {
                warnOfRefusal(replica.server(), String.valueOf(failure.getMessage()));
            }
        }
        if (primary.refuses()) {
            found.add(primary);
        }
        return found;
    }

    /** Lets the servers accept writes again, if a take-over has made them refuse writes. */
    void accept() throws IOException {
        accept(servers);
    }

    /** As {@link #accept()}, for some of the servers. The primary comes last, because it may be dead. */
    void accept(List<UpstreamWrites> chosen) throws IOException {
        for (UpstreamWrites replica : replicas().stream().filter(chosen::contains).toList()) {
            try {
                replica.accept();
            } catch (IOException failure) {
                warnOfRefusal(replica.server(), String.valueOf(failure.getMessage()));
            }
        }
        if (chosen.contains(primary)) {
            primary.accept();
        }
    }

    private void warnOfRefusal(Server replica, String reason) {
        services.log().warning("Cannot check min-replicas-to-write at " + replica + ", a replica of the followed server: " + reason
                + ". If a take-over was undone, this replica may refuse reads, and writes after a failover");
    }

    /** How an operator lets each server accept reads and writes again, as JSON objects. */
    List<String> commandsToGoBack() {
        return servers.stream().filter(UpstreamWrites::canRefuse).map(each -> new Json()
                .put("source", each.server().toString())
                .putTexts("readCommands", Stream.concat(each.reads().commandsToAccept().stream(),
                        savedAclFiles.contains(each) ? Stream.of("ACL SAVE") : Stream.empty()).toList())
                .put("command", each.commandToAccept())
                .put("saved", saved.contains(each))
                .toString()).toList();
    }

    @Override
    public void close() {
        servers.forEach(UpstreamWrites::close);
    }
}
