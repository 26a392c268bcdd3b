package io.granary.node.commands;

import static io.granary.node.client.ReplyFields.field;
import static io.granary.slots.command.CommandFlag.ALLOW_BUSY;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.LOADING;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.NO_AUTH;
import static io.granary.slots.command.CommandFlag.STALE;

import io.granary.node.client.ClientSession;
import io.granary.node.client.ReplyMode;
import io.granary.node.config.TextSetting;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.info.BuiltInModule;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.Reach;
import java.util.List;
import java.util.function.BooleanSupplier;

/** AUTH, ECHO, HELLO, PING, QUIT, RESET, SELECT: a client and its connection. */
public final class ConnectionCommands {

    private final Authentication authentication;
    private final BooleanSupplier replica;
    private final TextSetting zone;

    /**
     * Creates the commands.
     *
     * @param replica whether this node is one at present
     * @param zone its availability zone
     */
    public ConnectionCommands(Authentication authentication, BooleanSupplier replica, TextSetting zone) {
        this.authentication = authentication;
        this.replica = replica;
        this.zone = zone;
    }

    public List<Command<NodeCall>> table() {
        return Command.family(Group.CONNECTION,
                Command.of("AUTH", "[username] password", this::auth)
                        .reach(Reach.REQUEST)
                        .doc("1.0.0", "O(N) where N is the number of passwords defined for the user",
                                "Authenticates the connection.")
                        .flags(NOSCRIPT, LOADING, STALE, FAST, NO_AUTH, ALLOW_BUSY)
                        .history("6.0.0", "Added ACL style (username and password)."),
                Command.of("ECHO", "message", ConnectionCommands::echo)
                        .reach(Reach.REQUEST)
                        .doc("1.0.0", "O(1)", "Returns the given string.")
                        .flags(LOADING, STALE, FAST),
                Command.of("HELLO", "[protover [AUTH username password] [SETNAME clientname]]", this::hello)
                        .reach(Reach.REQUEST)
                        .doc("6.0.0", "O(1)", "Handshakes with the Redis server.")
                        .flags(NOSCRIPT, LOADING, STALE, FAST, NO_AUTH, ALLOW_BUSY)
                        .history("6.2.0", "`protover` became optional: without it HELLO only reports."),
                Command.of("PING", "[message]", ConnectionCommands::ping)
                        .reach(Reach.REQUEST)
                        .doc("1.0.0", "O(1)", "Returns the server's liveliness response.")
                        .flags(FAST)
                        .tips("request_policy:all_shards", "response_policy:all_succeeded"),
                Command.of("QUIT", "", ConnectionCommands::quit)
                        .reach(Reach.REQUEST)
                        .doc("1.0.0", "O(1)", "Closes the connection.")
                        .arity(-1)
                        .flags(NOSCRIPT, LOADING, STALE, FAST, NO_AUTH, ALLOW_BUSY)
                        .deprecated("7.2.0", "just closing the connection"),
                Command.of("RESET", "", this::reset)
                        .reach(Reach.REQUEST)
                        .doc("6.2.0", "O(1)", "Resets the connection.")
                        .flags(NOSCRIPT, LOADING, STALE, FAST, NO_AUTH, ALLOW_BUSY),
                Command.of("SELECT", "index", ConnectionCommands::select)
                        .reach(Reach.REQUEST)
                        .doc("1.0.0", "O(1)", "Changes the selected database.")
                        .flags(LOADING, STALE, FAST));
    }

    private void auth(NodeCall call) {
        authentication.authenticate(call, authentication.ofAuth(call.request()));
        call.reply().ok();
    }

    private static void echo(NodeCall call) {
        call.reply().bulk(call.request().bytes(), call.request().offset(1), call.request().length(1));
    }

    private static void ping(NodeCall call) {
        if (call.argc() > 2) {
            throw Errors.wrongArity("ping");
        }
        if (call.session().subscribed() && !call.session().resp3()) {
            call.reply().array(2);
            call.reply().bulk("pong");
            call.reply().bulk(call.argc() == 2 ? call.request().toBytes(1) : new byte[0]);
        } else if (call.argc() == 2) {
            echo(call);
        } else {
            call.reply().status("PONG");
        }
    }

    private static void quit(NodeCall call) {
        call.reply().ok();
        call.session().closeAfterReply();
    }

    private static void select(NodeCall call) {
        // in a stream from another node, SELECT always returns to the databases of the cluster
        int before = call.caller().trusted() ? 0 : call.caller().database();
        int number = Arguments.integer32(call.request(), 1);
        int databases = call.keyspace().numbers().countAtServer(before);
        if (call.keyspace().numbers().areDistributed(before) && databases == 1 && number != 0) {
            throw Errors.err("SELECT is not allowed in cluster mode");
        }
        if (number < 0 || number >= databases) {
            throw Errors.DB_INDEX_OUT_OF_RANGE;
        }
        call.caller().database(call.keyspace().numbers().ofClient(before, number));
        call.reply().ok();
    }

    /** Makes the connection as if it were new. */
    private void reset(NodeCall call) {
        ClientSession session = call.session();
        call.watches().endTransaction(session);
        if (session.monitor()) {
            session.registry().monitors().remove(session);
            session.monitor(false);
        }
        if (session.tracking() != null) {
            session.tracking().end();
        }
        if (session.subscriptions() != null) {
            session.subscriptions().end(call.reply());
        }
        FieldSets.forget(session.channel());
        session.database(call.keyspace().numbers().ofClient(session.database(), 0));
        session.resp3(false);
        call.reply().resp3(false);
        session.readOnly(false);
        session.redirects(false);
        session.imports(false);
        session.asking(false);
        session.noTouch(false);
        session.noKeyEviction(false);
        session.profile().noEvict(false);
        session.profile().name("");
        session.replyMode(ReplyMode.ON);
        authentication.logOut(session);
        call.reply().status("RESET");
    }

    // ---- HELLO ----

    private void hello(NodeCall call) {
        ClientSession session = call.session();
        Hello hello = Hello.of(call.request(), session.resp3());
        if (hello.login() != null) {
            authentication.authenticate(call, hello.login());
        }
        if (!session.authenticated()) {
            throw Hello.NO_AUTH;
        }
        if (hello.name() != null) {
            session.profile().name(hello.name());
        }
        session.resp3(hello.resp3());
        ReplyWriter reply = call.reply();
        boolean clustered = call.keyspace().numbers().areDistributed(session.database());
        hello.answer(reply, session.id(), clustered ? "cluster" : "standalone", zone.isEmpty() ? 2 : 3);
        field(reply, "role", replica.getAsBoolean() || call.primarySite() != null ? "replica" : "master");
        reply.bulk("modules");
        BuiltInModule.list(reply);
        if (!zone.isEmpty()) {
            field(reply, "availability_zone", zone.value());
        }
    }
}
