package io.granary.node.commands;

import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.LOADING;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.PROTECTED;
import static io.granary.slots.command.CommandFlag.STALE;
import static io.granary.slots.command.CommandFlag.WHOLE_KEYSPACE;

import io.granary.node.aof.AofReload;
import io.granary.node.condition.NodeCondition;
import io.granary.node.config.BadValueException;
import io.granary.node.config.Configuration;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.log.NodeLog;
import io.granary.node.snapshot.Persistence;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Effects;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.HelpText;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StripeLock;
import io.granary.slots.keyspace.ValueType;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;

/** DEBUG: for tests of servers and clients. Off unless {@code enable-debug-command} allows it. */
public final class DebugCommand {

    private static final HelpText HELP = new HelpText(
            "CHANGE-REPL-ID",
            "    Change the replication IDs of the instance.",
            "    Dangerous: should be used only for testing the replication subsystem.",
            "CONFIG-REWRITE-FORCE-ALL",
            "    Like CONFIG REWRITE but writes all configuration options, including",
            "    keywords not listed in original configuration file or default values.",
            "DIGEST",
            "    Output a hex signature representing the current DB content.",
            "DIGEST-VALUE <key> [<key> ...]",
            "    Output a hex signature of the values of all the specified keys.",
            "DROP-CLUSTER-PACKET-FILTER <packet-type>",
            "    Drop all packets that match the filtered type. Set to -1 allow all packets.",
            "ERROR <string>",
            "    Return a Redis protocol error with <string> as message. Useful for clients",
            "    unit tests to simulate Redis errors.",
            "JMAP",
            "    Answers OK.",
            "LISTPACK <key>",
            "    Show low level info about the listpack encoding of <key>.",
            "LOADAOF",
            "    Flush the AOF buffers on disk and reload the AOF in memory.",
            "LOG <message>",
            "    Write <message> to the server log.",
            "OBJECT <key>",
            "    Show low level info about `key` and associated value.",
            "PANIC",
            "    Crash the server simulating a panic.",
            "POPULATE <count> [<prefix>] [<size>]",
            "    Create <count> string keys named key:<num>. If <prefix> is specified then",
            "    it is used instead of the 'key' prefix. These are not propagated to",
            "    replicas. Cluster slots are not respected so keys not belonging to the",
            "    current node can be created in cluster mode.",
            "PROTOCOL <type>",
            "    Reply with a test value of the specified type. <type> can be: string,",
            "    integer, double, bignum, null, array, set, map, attrib, push, verbatim,",
            "    true, false.",
            "QUICKLIST-PACKED-THRESHOLD <size>",
            "    Accepts <size> and changes nothing: a list has no plain nodes here.",
            "RELOAD [option ...]",
            "    Save the RDB on disk and reload it back to memory. Valid <option> values:",
            "    * MERGE: conflicting keys will be loaded from RDB.",
            "    * NOFLUSH: the existing database will not be removed before load, but",
            "      conflicting keys will generate an error.",
            "    * NOSAVE: the RDB is not saved before it is loaded.",
            "REPLICATE <string>",
            "    Replicates the provided string to replicas, allowing data divergence.",
            "SET-ACTIVE-EXPIRE <0|1>",
            "    Setting it to 0 disables expiring keys (and hash-fields) in background ",
            "    when they are not accessed (otherwise the Redis behavior). Setting it",
            "    to 1 reenables back the default.",
            "SET-DISABLE-DENY-SCRIPTS <0|1>",
            "    Setting it to 1 lets scripts call commands that are not allowed from scripts.",
            "SLEEP <seconds>",
            "    Stop the server for <seconds>. Decimals allowed.");

    private final NodeCondition condition;
    private final Configuration configuration;
    private final DebugData data;
    private final DebugListpack listpacks;
    private final Runnable changeReplicationId;
    private final LongConsumer dropMessages;
    private final NodeLog log;

    /**
     * @param aof loads the append-only file again
     * @param changeReplicationId gives the replication history a new ID, which no other node knows
     * @param dropMessages lets messages of a type be lost that the bus brings
     */
    public DebugCommand(
            NodeCondition condition, Configuration configuration, Persistence persistence, AofReload aof,
            Runnable changeReplicationId, LongConsumer dropMessages, NodeLog log) {
        this.condition = condition;
        this.data = new DebugData(persistence, aof, condition, log);
        this.listpacks = new DebugListpack(log);
        this.changeReplicationId = changeReplicationId;
        this.dropMessages = dropMessages;
        this.configuration = configuration;
        this.log = log;
    }

    public List<Command<NodeCall>> table() {
        return Command.family(Group.SERVER,
                Command.of("DEBUG", "", this::debug)
                        .doc("1.0.0", "Depends on subcommand.", "A container for debugging commands.")
                        .arity(-2)
                        .flags(ADMIN, NOSCRIPT, LOADING, STALE, PROTECTED, WHOLE_KEYSPACE)
                        .system());
    }

    private void debug(NodeCall call) {
        String verb = call.request().toText(1).toUpperCase(Locale.ROOT);
        if (!accepts(verb, call.argc() - 2)) {
            throw Errors.subcommandSyntax(call.request());
        }
        switch (verb) {
            case "CONFIG-REWRITE-FORCE-ALL" -> rewriteConfiguration(call);
            case "DIGEST" -> data.digest(call);
            case "DIGEST-VALUE" -> data.digestValues(call);
            case "ERROR" -> throw new CommandException(call.request().toText(2).replace('\r', ' ').replace('\n', ' '));
            case "HELP" -> HELP.write(call.request(), call.reply());
            case "LISTPACK" -> listpacks.print(call);
            case "LOADAOF" -> data.loadAof(call);
            case "OBJECT" -> object(call);
            case "PANIC" -> throw new AssertionError("called by DEBUG PANIC");
            case "POPULATE" -> new DebugPopulation(call).run();
            case "PROTOCOL" -> DebugReplies.write(call);
            case "QUICKLIST-PACKED-THRESHOLD" -> DebugListpack.acceptThreshold(call);
            case "RELOAD" -> data.reload(call);
            case "REPLICATE" -> replicate(call);
            case "SLEEP" -> sleep(call);
            default -> runAndConfirm(call, verb);
        }
    }

    /** Whether a subcommand takes this number of arguments. */
    private static boolean accepts(String verb, int arguments) {
        return switch (verb) {
            case "CHANGE-REPL-ID", "CONFIG-REWRITE-FORCE-ALL", "DIGEST", "LOADAOF", "PANIC" -> arguments == 0;
            case "DROP-CLUSTER-PACKET-FILTER", "ERROR", "LISTPACK", "LOG", "OBJECT", "PROTOCOL", "QUICKLIST-PACKED-THRESHOLD",
                    "SET-ACTIVE-EXPIRE", "SET-DISABLE-DENY-SCRIPTS", "SLEEP" -> arguments == 1;
            case "POPULATE" -> arguments >= 1 && arguments <= 3;
            case "REPLICATE" -> arguments >= 1;
            case "DIGEST-VALUE", "HELP", "JMAP", "RELOAD" -> true;
            default -> false;
        };
    }

    /** Runs one of the short subcommands that always reply OK. */
    private void runAndConfirm(NodeCall call, String verb) {
        switch (verb) {
            case "CHANGE-REPL-ID" -> {
                log.notice("Changing replication IDs after receiving change-repl-id");
                changeReplicationId.run();
            }
            case "DROP-CLUSTER-PACKET-FILTER" -> dropMessages.accept(call.integerArg(2));
            case "JMAP" -> { }
            case "LOG" -> log.warning("DEBUG LOG: " + call.request().toText(2));
            case "SET-ACTIVE-EXPIRE" -> condition.expiresActively(call.integerArg(2) != 0);
            case "SET-DISABLE-DENY-SCRIPTS" -> condition.scriptsCallAll(call.integerArg(2) != 0);
            default -> throw Errors.subcommandSyntax(call.request());
        }
        call.reply().ok();
    }

    /** Writes to the replication log. The lock of any slot keeps the role of this node as it is meanwhile. */
    private static void replicate(NodeCall call) {
        StripeLock lock = call.keyspace().lock(0);
        lock.lock();
        try {
            if (call.recording()) {
                int argc = call.argc() - 2;
                Effects request = call.effects().request(Effects.NO_DATABASE, argc);
                for (int i = 0; i < argc; i++) {
                    request.arg(call.request(), i + 2);
                }
                call.endUnit();
            }
        } finally {
            lock.unlock();
        }
        call.reply().ok();
    }

    private void rewriteConfiguration(NodeCall call) {
        try {
            configuration.rewriteAll();
        } catch (BadValueException refused) {
            throw Errors.err("CONFIG-REWRITE-FORCE-ALL failed: " + refused.getMessage());
        }
        call.reply().ok();
    }

    /** Sleeps while it holds all locks, so that no data command runs. The cluster bus continues. */
    private static void sleep(NodeCall call) {
        double seconds = seconds(call);
        Keyspace keyspace = call.keyspace();
        keyspace.lockAll();
        try {
            long end = System.nanoTime() + (long) (seconds * TimeUnit.SECONDS.toNanos(1));
            for (long left = end - System.nanoTime(); left > 0; left = end - System.nanoTime()) {
                LockSupport.parkNanos(left);
            }
        } finally {
            keyspace.unlockAll();
        }
        call.reply().ok();
    }

    private static double seconds(NodeCall call) {
        try {
            return Double.parseDouble(call.request().toText(2));
        } catch (NumberFormatException _) {
            return 0;
        }
    }

    private static void object(NodeCall call) {
        DebugData.inspect(call, 2, (store, record) -> {
            if (record == SlotStore.NONE) {
                throw Errors.NO_SUCH_KEY;
            }
            int clock = store.accessClock(record);
            call.reply().status(String.format(Locale.ROOT,
                    "Value at:0x%012x refcount:1 encoding:%s serializedlength:%d lru:%d lru_seconds_idle:%d", record,
                    ValueType.of(store.type(record)).textOf(Encoding.of(store.encoding(record))), store.valueLength(record) + 1, clock,
                    call.policy(store, record).idleSeconds(clock, call.nowMs())));
        });
    }
}
