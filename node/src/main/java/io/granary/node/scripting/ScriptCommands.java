package io.granary.node.scripting;

import static io.granary.slots.command.CommandFlag.ALLOW_BUSY;
import static io.granary.slots.command.CommandFlag.LOADING;
import static io.granary.slots.command.CommandFlag.MAY_REPLICATE;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.NO_MANDATORY_KEYS;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.RUNS_SCRIPT;
import static io.granary.slots.command.CommandFlag.SKIP_MONITOR;
import static io.granary.slots.command.CommandFlag.STALE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.lua.LuaString;
import io.granary.lua.library.cjson.JsonSettings;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.log.NodeLog;
import io.granary.node.system.Digest;
import io.granary.resp.Request;
import io.granary.slots.command.Body;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.HeapRoom;
import io.granary.slots.command.HelpText;
import io.granary.slots.command.Reach;
import io.granary.slots.keyspace.HeapLimit;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** EVAL and its family, and SCRIPT. */
public final class ScriptCommands {

    private static final HelpText HELP = new HelpText(
            "DEBUG (YES|SYNC|NO)",
            "    Set the debug mode for subsequent scripts executed.",
            "EXISTS <sha1> [<sha1> ...]",
            "    Return information about the existence of the scripts in the script cache.",
            "FLUSH [ASYNC|SYNC]",
            "    Flush the Lua scripts cache. Very dangerous on replicas.",
            "    When called without the optional mode argument, the behavior is determined",
            "    by the lazyfree-lazy-user-flush configuration directive. Valid modes are:",
            "    * ASYNC: Asynchronously flush the scripts cache.",
            "    * SYNC: Synchronously flush the scripts cache.",
            "KILL",
            "    Kill the currently executing Lua script.",
            "LOAD <script>",
            "    Load a script into the scripts cache without executing it.");

    private static final CommandException NO_SCRIPT =
            new CommandException("NOSCRIPT No matching script. Please use EVAL.");
    private static final String DEPENDS = "Depends on the script that is executed.";
    private static final String SYNOPSIS = "numkeys [key [key ...]] [arg [arg ...]]";
    private static final String SHA1 = "sha1";
    private static final String KEY_NOTES = "We cannot tell how the keys will be used so we assume the worst, ";
    /** Which part of the heap all scripts may take. */
    private static final int HEAP_PARTS = 8;

    private static final int SHA1_DIGITS = 40;

    /** Where the number of keys stands in a request. */
    static final int KEYS_NUMBER = 2;

    static final int FIRST_KEY = 3;

    private final ScriptMemory memory;
    private final ScriptCache cache;
    private final Map<ScriptContext, ScriptRunner> runners = new ConcurrentHashMap<>();
    private final ScriptContexts contexts;
    private final JsonSettings json = new JsonSettings();
    private final NodeLog log;

    ScriptCommands(ScriptContexts contexts, ScriptMemory memory, NodeLog log) {
        this.memory = memory;
        this.cache = new ScriptCache(Runtime.getRuntime().maxMemory() / HEAP_PARTS, memory);
        this.contexts = contexts;
        this.log = log;
    }

    ScriptCache cache() {
        return cache;
    }

    /** How many event loops have run a script. */
    int interpreters() {
        return runners.size();
    }

    public List<Command<NodeCall>> table() {
        return Command.family(Group.SCRIPTING,
                eval("EVAL", "script", "2.6.0", "Runs a Lua script.", false),
                eval("EVALSHA", SHA1, "2.6.0", "Runs a Lua script that the node knows by its SHA1.", false),
                eval("EVAL_RO", "script", "7.0.0", "Runs a Lua script that only reads.", true),
                eval("EVALSHA_RO", SHA1, "7.0.0", "Runs a Lua script that only reads and that the node knows by its SHA1.", true),
                Command.<NodeCall>container("SCRIPT").doc("2.6.0", "Depends on subcommand.", "A container for Lua scripts "
                        + "management commands."),
                Command.of("SCRIPT DEBUG", "<YES | SYNC | NO> [engine:string]", ScriptCommands::debug)
                        .reach(Reach.REQUEST)
                        .doc("3.2.0", "O(1)", "Sets the debug mode of server-side Lua scripts.")
                        .flags(NOSCRIPT),
                Command.of("SCRIPT EXISTS", "sha1 [sha1 ...]", this::exists)
                        .reach(Reach.REQUEST)
                        .doc("2.6.0", "O(N) with N being the number of scripts to check (so checking a single script is an O(1) "
                                + "operation).", "Tells which scripts the node knows.")
                        .flags(NOSCRIPT)
                        .tips("request_policy:all_shards", "response_policy:agg_logical_and"),
                Command.of("SCRIPT FLUSH", "[ASYNC | SYNC]", this::flush)
                        .doc("2.6.0", "O(N) with N being the number of scripts in cache", "Forgets all scripts.")
                        .flags(NOSCRIPT)
                        .arity(-2)
                        .tips("request_policy:all_nodes", "response_policy:all_succeeded")
                        .history("6.2.0", "Added the `ASYNC` and `SYNC` flushing mode modifiers."),
                Command.of("SCRIPT HELP", "", (NodeCall call) -> HELP.write(call.request(), call.reply()))
                        .doc("5.0.0", "O(1)", "Returns helpful text about the different subcommands.")
                        .flags(LOADING, STALE),
                Command.of("SCRIPT KILL", "", this::kill)
                        .reach(Reach.FILTERED)
                        .doc("2.6.0", "O(1)", "Ends the script that runs.")
                        .flags(NOSCRIPT, ALLOW_BUSY)
                        .tips("request_policy:all_shards", "response_policy:one_succeeded"),
                Command.of("SCRIPT LOAD", "script", this::load)
                        .reach(Reach.REQUEST)
                        .doc("2.6.0", "O(N) with N being the length in bytes of the script body.",
                                "Makes a script known to the node.")
                        .flags(NOSCRIPT, STALE)
                        .tips("request_policy:all_nodes", "response_policy:all_succeeded"),
                Command.of("SCRIPT SHOW", "sha1", this::show)
                        .doc("Valkey 8.0.0", "O(1)", "Returns the text of a script that the node knows.")
                        .flags(NOSCRIPT, STALE));
    }

    private Command<NodeCall> eval(String name, String script, String since, String summary, boolean readOnly) {
        boolean bySha1 = script.equals(SHA1);
        return evaluating(name, script, since, summary, call -> run(call, bySha1, readOnly), readOnly);
    }

    /**
     * The row of a command that runs a script or a function with keys.
     *
     * @param script how the synopsis names its first argument
     */
    static Command<NodeCall> evaluating(
            String name, String script, String since, String summary, Body<NodeCall> body,
            boolean readOnly) {
        Command<NodeCall> row = Command.of(name, script + " " + SYNOPSIS, body).doc(since, DEPENDS, summary);
        Command<NodeCall> placed = readOnly
                ? row.flags(NOSCRIPT, SKIP_MONITOR, NO_MANDATORY_KEYS, STALE, READONLY, RUNS_SCRIPT).keys(RO, ACCESS)
                : row.flags(NOSCRIPT, SKIP_MONITOR, MAY_REPLICATE, NO_MANDATORY_KEYS, STALE, RUNS_SCRIPT).keys(RW, ACCESS, UPDATE);
        return script.equals(SHA1) ? placed : placed.keyNotes(KEY_NOTES + (readOnly ? "RO and ACCESS" : "RW and UPDATE"));
    }

    // -- running

    private void run(NodeCall call, boolean bySha1, boolean readOnly) {
        if (bySha1 && call.request().length(1) != SHA1_DIGITS) {
            throw NO_SCRIPT;
        }
        int keys = requireKeys(call, call.integerArg(KEYS_NUMBER));
        Script script = bySha1 ? known(call) : evaluated(call);
        runners.computeIfAbsent(contexts.of(call), context -> new ScriptRunner(context, memory, json, log))
                .run(call, script, FIRST_KEY, keys, readOnly);
    }

    /** The number of keys that a request names, if it has as many arguments. */
    static int requireKeys(NodeCall call, long keys) {
        if (keys > call.argc() - FIRST_KEY) {
            throw Errors.err("Number of keys can't be greater than number of args");
        }
        if (keys < 0) {
            throw Errors.err("Number of keys can't be negative");
        }
        return (int) keys;
    }

    /** Whether a name in small letters has the form of a SHA1. */
    static boolean isSha1(String name) {
        return name.length() == SHA1_DIGITS && name.chars().allMatch(c -> (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'));
    }

    /** The script that a request would run. Null if the node does not know it yet, or if the request calls a function. */
    @Nullable Script find(Command<?> command, Request request) {
        return switch (command.fullName()) {
            case "evalsha", "evalsha_ro" -> cache.find(request.toText(1, SHA1_DIGITS).toLowerCase(Locale.ROOT));
            case "eval", "eval_ro" -> cache.find(Digest.SHA_1.hex(text(request, 1)));
            default -> null;
        };
    }

    private Script known(NodeCall call) {
        Script script = cache.find(call.request().toText(1, SHA1_DIGITS).toLowerCase(Locale.ROOT));
        if (script == null) {
            throw NO_SCRIPT;
        }
        return script;
    }

    private static byte[] text(Request request, int argument) {
        HeapRoom.requireWithin(HeapLimit.SCRIPT_TEXT, request.length(argument));
        return request.toBytes(argument);
    }

    private Script evaluated(NodeCall call) {
        byte[] text = text(call.request(), 1);
        String name = Digest.SHA_1.hex(text);
        Script script = cache.find(name);
        if (script == null) {
            script = Script.of(name, LuaString.of(text), memory);
            cache.addEvaluated(script);
        }
        return script;
    }

    // -- SCRIPT

    private void load(NodeCall call) {
        byte[] text = text(call.request(), 2);
        String name = Digest.SHA_1.hex(text);
        if (call.session().relocation().replaying()) {
            cache.keep(name, text);
        } else if (!cache.isLoaded(name)) {
            Script script = cache.find(name);
            cache.load(script != null ? script : Script.of(name, LuaString.of(text), memory));
        }
        call.reply().bulk(name);
    }

    private void exists(NodeCall call) {
        call.reply().array(call.argc() - 2L);
        for (int i = 2; i < call.argc(); i++) {
            String name = call.request().toText(i, SHA1_DIGITS + 1).toLowerCase(Locale.ROOT);
            call.reply().integer(cache.knows(name) ? 1 : 0);
        }
    }

    private void show(NodeCall call) {
        Script script = cache.find(call.request().toText(2, SHA1_DIGITS + 1).toLowerCase(Locale.ROOT));
        if (script == null) {
            throw new CommandException("NOSCRIPT No matching script.");
        }
        call.reply().bulk(script.text().bytes());
    }

    private void flush(NodeCall call) {
        if (call.argc() > 3 || (call.argc() == 3 && !call.is(2, "SYNC") && !call.is(2, "ASYNC"))) {
            throw Errors.err("SCRIPT FLUSH only support SYNC|ASYNC option");
        }
        cache.clear();
        json.reset();
        call.reply().ok();
    }

    private static void debug(NodeCall call) {
        if (call.argc() > 4) {
            throw Errors.subcommandSyntax(call.request());
        }
        if (call.argc() == 4 && !call.is(3, "LUA")) {
            throw Errors.err("No scripting engine found with name '" + Errors.text(call.request(), 3) + "' to enable debug");
        }
        if (!call.is(2, "NO")) {
            throw Errors.err("Granary has no debugger for scripts");
        }
        call.reply().ok();
    }

    private void kill(NodeCall call) {
        contexts.kill(call, false);
        call.reply().ok();
    }
}
