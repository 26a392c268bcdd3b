package io.granary.node.commands;

import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.ALLOW_BUSY;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.LOADING;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.NO_MULTI;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.STALE;

import io.granary.node.client.BlockedClient;
import io.granary.node.client.BlockedCommand;
import io.granary.node.client.ClientSession;
import io.granary.node.condition.BusyScript;
import io.granary.node.condition.BusyScripts;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.info.BuiltInModule;
import io.granary.node.info.Info;
import io.granary.node.info.StatisticsReader;
import io.granary.node.process.Shutdown;
import io.granary.node.process.Shutdown.Wish;
import io.granary.node.system.Version;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.AclCategory;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.HelpText;
import io.granary.slots.command.Reach;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** INFO, LOLWUT, MONITOR, SHUTDOWN, TIME. */
public final class ServerCommands {

    private static final Set<String> SHUTDOWN_WORDS = Set.of("SAVE", "NOSAVE", "NOW", "FORCE", "SAFE", "FAILOVER", "ABORT");
    /** Longer than any word that INFO or SHUTDOWN knows. */
    private static final int WORD_BYTES_MAX = 64;
    private static final String REFUSED = "ERR Errors trying to SHUTDOWN. Check logs.";

    private static final HelpText MODULE_HELP = new HelpText("LIST", "    Return a list of loaded modules.");

    private final Function<ClientSession, Info> info;
    private final Shutdown shutdown;
    private final BusyScripts busyScripts;

    public ServerCommands(Function<ClientSession, Info> info, Shutdown shutdown, BusyScripts busyScripts) {
        this.busyScripts = busyScripts;
        this.info = info;
        this.shutdown = shutdown;
    }

    public List<Command<NodeCall>> table() {
        return Command.family(Group.SERVER,
                Command.of("INFO", "[section [section ...]]", this::info)
                        .reach(Reach.FILTERED)
                        .doc("1.0.0", "O(1)", "Returns information and statistics about the server.")
                        .flags(LOADING, STALE)
                        .categories(AclCategory.DANGEROUS)
                        .tips("nondeterministic_output", "request_policy:all_shards", "response_policy:special")
                        .history("7.0.0", "Added support for taking multiple section arguments."),
                Command.of("LOLWUT", "[VERSION version]", ServerCommands::lolwut)
                        .reach(Reach.REQUEST)
                        .doc("5.0.0", "", "Displays computer art and the Redis version")
                        .flags(READONLY, FAST),
                Command.<NodeCall>container("MODULE")
                        .doc("4.0.0", "Depends on subcommand.", "A container for module commands."),
                Command.of("MODULE HELP", "", (NodeCall call) -> MODULE_HELP.write(call.request(), call.reply()))
                        .doc("5.0.0", "O(1)", "Returns helpful text about the different subcommands.")
                        .flags(LOADING, STALE),
                Command.of("MODULE LIST", "", (NodeCall call) -> BuiltInModule.list(call.reply()))
                        .doc("4.0.0", "O(N) where N is the number of loaded modules.", "Returns all loaded modules.")
                        .flags(ADMIN, NOSCRIPT)
                        .tips("nondeterministic_output_order"),
                Command.of("MONITOR", "", ServerCommands::monitor)
                        .doc("1.0.0", "", "Listens for all requests received by the server in real-time.")
                        .flags(ADMIN, NOSCRIPT, LOADING, STALE),
                Command.of("SHUTDOWN", "[NOSAVE | SAVE] [NOW] [FORCE] [SAFE] [FAILOVER] [ABORT]", this::shutdown)
                        .doc("1.0.0", "O(N), N keys in all databases, when saving; otherwise O(1).",
                                "Synchronously saves the database(s) to disk and shuts down the Redis server.")
                        .flags(ADMIN, NOSCRIPT, LOADING, STALE, NO_MULTI, ALLOW_BUSY)
                        .history("7.0.0", "Added the `NOW`, `FORCE` and `ABORT` modifiers."),
                Command.of("TIME", "", this::time)
                        .reach(Reach.REQUEST)
                        .doc("2.6.0", "O(1)", "Returns the server time.")
                        .flags(LOADING, STALE, FAST)
                        .tips("nondeterministic_output"));
    }

    private void info(NodeCall call) {
        Info all = info.apply(call.session());
        Set<String> wanted = new HashSet<>();
        for (int i = 1; i < call.argc(); i++) {
            String word = word(call, i).toLowerCase(Locale.ROOT);
            if (all.knows(word)) {
                wanted.add(word);
            }
        }
        String text = all.text(call.argc() == 1 ? Set.of("default") : wanted, call.database(), StatisticsReader.of(call));
        call.reply().verbatim("txt", text.getBytes(StandardCharsets.ISO_8859_1));
    }

    /**
     * Reads an argument that must be one of a few words. Only the beginning of a long argument is read, which is enough to
     * refuse it.
     */
    private static String word(NodeCall call, int argument) {
        return call.request().toText(argument, WORD_BYTES_MAX);
    }

    private void time(NodeCall call) {
        long micros = call.unixMicros();
        call.reply().array(2);
        call.reply().bulkInteger(micros / 1_000_000);
        call.reply().bulkInteger(micros % 1_000_000);
    }

    /** A tree trunk with an acorn in each hole. */
    private static void lolwut(NodeCall call) {
        if (call.argc() > 2 && call.is(1, "VERSION")) {
            // There is one picture for all versions, but the version must still be a number.
            call.integerArg(2);
        }
        StringBuilder art = new StringBuilder();
        for (int row = 0; row < 8; row++) {
            art.append("  |");
            for (int hole = 0; hole < 14; hole++) {
                art.append(call.random().nextInt(4) == 0 ? "( )" : "(o)");
            }
            art.append("|\n");
        }
        art.append("\nGranary ver. ").append(Version.GRANARY).append(", Redis ver. ").append(Version.REDIS).append('\n');
        call.reply().verbatim("txt", art.toString().getBytes(StandardCharsets.ISO_8859_1));
    }

    private static void monitor(NodeCall call) {
        ClientSession session = call.session();
        if (call.inTransaction()) {
            throw Errors.err("MONITOR isn't allowed for DENY BLOCKING client");
        }
        if (!session.monitor()) {
            session.monitor(true);
            session.registry().monitors().add(session);
        }
        call.reply().ok();
    }

    private void shutdown(NodeCall call) {
        Set<String> words = new HashSet<>();
        for (int i = 1; i < call.argc(); i++) {
            String word = word(call, i).toUpperCase(Locale.ROOT);
            if (!SHUTDOWN_WORDS.contains(word)) {
                throw Errors.SYNTAX;
            }
            words.add(word);
        }
        boolean abort = words.contains("ABORT");
        boolean contradictory = words.containsAll(List.of("SAVE", "NOSAVE")) || abort && words.size() > 1;
        if (contradictory) {
            throw Errors.SYNTAX;
        }
        if (words.contains("FAILOVER") && (!call.keyspace().clustered() || call.session().standalone())) {
            throw Errors.err("SHUTDOWN FAILOVER is only supported in cluster mode.");
        }
        BusyScript busy = busyScripts.first();
        if (busy != null && !abort && !words.contains("NOSAVE")) {
            throw busy.refusal();
        }
        if (!abort) {
            Waiting waiting = new Waiting();
            waiting.client = call.session().suspension().block(0, waiting);
            shutdown.request(Wish.of(String.join(" ", words).toLowerCase(Locale.ROOT), waiting));
        } else if (shutdown.abort()) {
            call.reply().ok();
        } else {
            throw Errors.err("No shutdown in progress.");
        }
    }

    /** The client of SHUTDOWN. It is blocked until the node exits. It gets a reply only if the shutdown fails or is cancelled. */
    private final class Waiting implements BlockedCommand, Runnable {

        /** Set before the shutdown is requested. */
        private @Nullable BlockedClient client;

        /** The node stays up. */
        @Override
        public void run() {
            Objects.requireNonNull(client).answer(reply -> reply.error(REFUSED));
        }

        @Override
        public void timedOut(ReplyWriter reply) {
            reply.error(REFUSED);
        }

        @Override
        public void ended() {
            // The shutdown continues even if its client is gone.
            shutdown.forget(this);
        }
    }
}
