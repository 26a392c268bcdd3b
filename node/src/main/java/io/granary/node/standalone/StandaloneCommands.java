package io.granary.node.standalone;

import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.LOADING;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.NO_ASYNC_LOADING;
import static io.granary.slots.command.CommandFlag.NO_MULTI;
import static io.granary.slots.command.CommandFlag.SKIP_SLOWLOG;
import static io.granary.slots.command.CommandFlag.STALE;

import io.granary.gossip.HostPort;
import io.granary.gossip.NodeId;
import io.granary.node.client.CertificateLogin;
import io.granary.node.client.ClientProfile;
import io.granary.node.client.ClientSession;
import io.granary.node.config.Configuration;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.system.IpAddress;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.Reach;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.netty.channel.Channel;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The commands with which nodes speak of the standalone servers inside the cluster. {@code CLUSTER STANDALONE} comes from a node that
 * a client of a server has reached, and makes the connection the session of this client. {@code STANDALONE} selects a database of
 * such a server in the replication log.
 */
public final class StandaloneCommands {

    private static final CommandException NOT_HERE =
            new CommandException("TRYAGAIN This node does not serve the standalone server now");
    private static final CommandException OLD_REPLICA = Errors.err(
            "a replica of this node does not know the databases of the standalone server. Update all nodes before you use standalone-port");

    private static final int ADDRESS_BYTES_MAX = 128;
    private static final int VERSION = 2;
    private static final int SERVER = 3;
    private static final int MARK_BYTES_LEAST = 16;

    /** Where the line for a prepared connection has an option. */
    private static final int OPTION = 3;

    private final StandaloneServers servers;
    private final List<StandaloneSessions> sessions;
    private final PassedClients passed;
    private final boolean sharedPort;

    /** @param sessions those of each server */
    public StandaloneCommands(
            StandaloneServers servers, List<StandaloneSessions> sessions, PassedClients passed, Configuration configuration) {
        this.servers = servers;
        this.sessions = List.copyOf(sessions);
        this.passed = passed;
        sharedPort = configuration.flag("standalone-port-shared").value();
    }

    public List<Command<NodeCall>> table() {
        return List.of(
                Command.of("CLUSTER STANDALONE",
                        "version [server] client-address encrypted [mark [USER username | STATE state]]", this::join)
                        .group(Group.CLUSTER)
                        .doc("Granary 0.1.0", "O(1)", "An internal command. Makes the connection that of a client of a standalone server.")
                        .flags(ADMIN, NO_ASYNC_LOADING, NO_MULTI, NOSCRIPT, STALE, SKIP_SLOWLOG),
                Command.of(StandaloneDatabases.SELECT, "index", StandaloneCommands::select).group(Group.CONNECTION)
                        .reach(Reach.REQUEST)
                        .doc("7.4.0", "O(1)",
                                "An internal command. Selects a database of a standalone server in the replication log.")
                        .flags(LOADING, STALE, FAST, NOSCRIPT));
    }

    private void join(NodeCall call) {
        if (!call.keyspace().clustered() || call.session().standalone()) {
            throw Errors.err("This instance has cluster support disabled");
        }
        int server = server(call);
        if (call.integerArg(VERSION) == StandaloneEntrance.FOR_LATER_CLIENT) {
            sessions.get(server).prepare(call.session(), (channel, client) -> receive(server, channel, client));
            return;
        }
        int address = call.integerArg(VERSION) == StandaloneEntrance.FOR_FIRST_SERVER ? SERVER : SERVER + 1;
        int atMark = address + 2;
        if (call.argc() < atMark) {
            throw Errors.SYNTAX;
        }
        requireHere(server);
        ClientProfile profile = profile(
                call.session().channel(), call.request().toText(address, ADDRESS_BYTES_MAX), call.is(address + 1, "YES"), call.nowMs());
        String mark = call.argc() > atMark ? call.request().toText(atMark, EndMark.BYTES_MAX) : null;
        if (mark != null) {
            requireMark(mark);
        }
        String user = option(call, atMark + 1, "USER");
        String state = option(call, atMark + 1, "STATE");
        if (call.argc() > atMark + 1 && user == null && state == null) {
            throw Errors.SYNTAX;
        }
        sessions.get(server).take(call.session(), profile, mark, state, session -> begun(server, session, mark, user));
    }

    /** A client has come to a connection that was prepared. See {@link StandaloneSessions.Newcomers}. */
    private String receive(int server, Channel channel, String client) {
        String[] words = client.strip().split(" ", OPTION + 2);
        try {
            requireHere(server);
            if (words.length != OPTION && words.length != OPTION + 2) {
                throw Errors.SYNTAX;
            }
            requireMark(words[2]);
            String option = words.length == OPTION ? "" : words[OPTION];
            String value = words[words.length - 1];
            ClientProfile profile = profile(channel, words[0], words[1].equals("yes"), servers.nowMs());
            begun(server, sessions.get(server).begin(channel, profile, words[2], option.equals("STATE") ? value : null),
                    words[2], option.equals("USER") ? value : null);
            return "";
        } catch (CommandException refusal) {
            return refusal.text();
        }
    }

    private void requireHere(int server) {
        if (!servers.isHere(server)) {
            throw NOT_HERE;
        }
        if (servers.hasOldReplica()) {
            throw OLD_REPLICA;
        }
    }

    private static void requireMark(String mark) {
        if (mark.length() < MARK_BYTES_LEAST || mark.length() > EndMark.BYTES_MAX || !mark.chars().allMatch(Character::isLetterOrDigit)) {
            throw Errors.err("invalid mark");
        }
    }

    private void begun(int server, ClientSession session, @Nullable String mark, @Nullable String user) {
        NodeId node = mark == null ? null : EndMark.nodeOf(mark);
        if (node != null) {
            passed.add(session.channel(), node);
        }
        if (user != null) {
            CertificateLogin.login(session, user);
        }
        if (!servers.isHere(server)) {
            // the slot has left while the connection became a session, so the session does not know it yet
            session.relocation().begin();
        }
    }

    /** The number of the server that the client uses. The first version of the request implies server 0. */
    private static int server(NodeCall call) {
        long version = call.integerArg(VERSION);
        if (version == StandaloneEntrance.FOR_FIRST_SERVER) {
            return 0;
        }
        if (version != StandaloneEntrance.FOR_ANY_SERVER && version != StandaloneEntrance.FOR_LATER_CLIENT) {
            throw Errors.err("unknown version of CLUSTER STANDALONE");
        }
        long server = call.integerArg(SERVER);
        if (server < 0 || server >= StandaloneDatabases.SERVERS) {
            throw Errors.err("unknown standalone server");
        }
        return (int) server;
    }

    private static @Nullable String option(NodeCall call, int at, String name) {
        return call.argc() == at + 2 && call.is(at, name) ? call.request().toText(at + 1) : null;
    }

    private ClientProfile profile(Channel channel, String address, boolean secured, long nowMs) {
        HostPort parts = HostPort.split(address);
        // no regular expressions: a new client waits for this code, which a young process still interprets
        InetAddress host = parts.hasColon() ? IpAddress.parse(parts.bareHost()) : null;
        if (host == null || parts.port().isEmpty() || !parts.port().chars().allMatch(Character::isDigit)) {
            throw Errors.err("invalid address of a client");
        }
        return ClientProfile.ofOtherNode(channel, address, host, secured, sharedPort, nowMs);
    }

    private static void select(NodeCall call) {
        if (!call.caller().trusted()) {
            throw Errors.err("STANDALONE is only for the replication log");
        }
        int database = call.keyspace().numbers().ofStandalone(Arguments.integer32(call.request(), 1));
        if (database < 0) {
            throw Errors.DB_INDEX_OUT_OF_RANGE;
        }
        call.caller().database(database);
        call.reply().ok();
    }
}
