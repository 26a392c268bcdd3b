package io.granary.node.scripting;

import static io.granary.node.client.ReplyFields.field;
import static io.granary.slots.command.CommandFlag.ALLOW_BUSY;
import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.LOADING;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.STALE;
import static io.granary.slots.command.CommandFlag.WHOLE_KEYSPACE;
import static io.granary.slots.command.CommandFlag.WRITE;

import io.granary.lua.LuaString;
import io.granary.node.client.ClientSession;
import io.granary.node.condition.BusyScript;
import io.granary.node.config.CodecSettings;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.scripting.FunctionLibraries.LoadedFunction;
import io.granary.node.scripting.FunctionLibrary.Function;
import io.granary.node.system.Clock;
import io.granary.persistence.rdb.DumpPayload;
import io.granary.persistence.rdb.FunctionsPayload;
import io.granary.persistence.rdb.RdbException;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Glob;
import io.granary.slots.command.Group;
import io.granary.slots.command.HeapRoom;
import io.granary.slots.command.HelpText;
import io.granary.slots.command.KeyRights;
import io.granary.slots.command.NameFilter;
import io.granary.slots.command.Reach;
import io.granary.slots.keyspace.HeapLimit;
import io.granary.slots.memory.GatedArena;
import java.lang.foreign.Arena;
import java.lang.foreign.ValueLayout;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * FUNCTION and FCALL. A change of the libraries runs while all slots are locked, and is replicated.
 *
 * <p>In a cluster, clients have to load the libraries on each primary. If its nodes share their functions, a primary may already have the
 * change from another node when a client sends it, and so have its replicas. The log then gets a request that succeeds in both cases.
 * Requests from the log itself are never refused: older versions have also logged such a change as the client has sent it.
 */
public final class FunctionCommands {

    private static final HelpText HELP = new HelpText(
            "LOAD [REPLACE] <FUNCTION CODE>",
            "    Create a new library with the given library name and code.",
            "DELETE <LIBRARY NAME>",
            "    Delete the given library.",
            "LIST [LIBRARYNAME PATTERN] [WITHCODE]",
            "    Return general information on all the libraries:",
            "    * Library name",
            "    * The engine used to run the Library",
            "    * Library description",
            "    * Functions list",
            "    * Library code (if WITHCODE is given)",
            "    It also possible to get only function that matches a pattern using LIBRARYNAME argument.",
            "STATS",
            "    Return information about the current function running:",
            "    * Function name",
            "    * Command used to run the function",
            "    * Duration in MS that the function is running",
            "    If no function is running, return nil",
            "    In addition, returns a list of available engines.",
            "KILL",
            "    Kill the current running function.",
            "FLUSH [ASYNC|SYNC]",
            "    Delete all the libraries.",
            "    When called without the optional mode argument, the behavior is determined by the",
            "    lazyfree-lazy-user-flush configuration directive. Valid modes are:",
            "    * ASYNC: Asynchronously flush the libraries.",
            "    * SYNC: Synchronously flush the libraries.",
            "DUMP",
            "    Return a serialized payload representing the current libraries, can be restored using FUNCTION RESTORE command",
            "RESTORE <PAYLOAD> [FLUSH|APPEND|REPLACE]",
            "    Restore the libraries represented by the given payload, it is possible to give a restore policy to",
            "    control how to handle existing libraries (default APPEND):",
            "    * FLUSH: delete all existing libraries.",
            "    * APPEND: appends the restored libraries to the existing libraries. On collision, abort.",
            "    * REPLACE: appends the restored libraries to the existing libraries, On collision, replace the old",
            "      libraries with the new libraries (notice that even on this option there is a chance of failure",
            "      in case of functions name collision with another library).");

    private static final String[] ON_ALL_SHARDS = {"request_policy:all_shards", "response_policy:all_succeeded"};

    private static final CommandException BAD_KEYS_NUMBER = Errors.err("Bad number of keys provided");

    private final Functions functions;
    private final ScriptContexts contexts;
    private final CodecSettings codecs;
    private final Clock clock;
    private final Map<ScriptContext, FunctionRunner> runners = new ConcurrentHashMap<>();
    private volatile LibraryChanges changes = LibraryChanges.OWN;

    FunctionCommands(Functions functions, ScriptContexts contexts, CodecSettings codecs, Clock clock) {
        this.contexts = contexts;
        this.clock = clock;
        this.functions = functions;
        this.codecs = codecs;
    }

    /** The number of event loops that have run a function. Each has its own interpreter. */
    int interpreters() {
        return runners.size();
    }

    /** Sets the listener for changes that clients make. */
    void onChange(LibraryChanges listener) {
        changes = listener;
    }

    public List<Command<NodeCall>> table() {
        return Command.family(Group.SCRIPTING,
                ScriptCommands.evaluating("FCALL", "function", "7.0.0", "Invokes a function.", call -> call(call, false), false),
                ScriptCommands.evaluating("FCALL_RO", "function", "7.0.0", "Invokes a read-only function.", call -> call(call, true), true),
                Command.<NodeCall>container("FUNCTION")
                        .doc("7.0.0", "Depends on subcommand.", "A container for function commands."),
                Command.of("FUNCTION DELETE", "library-name", this::delete)
                        .reach(Reach.FILTERED)
                        .doc("7.0.0", "O(1)", "Deletes a library and its functions.")
                        .flags(WRITE, NOSCRIPT, WHOLE_KEYSPACE)
                        .tips(ON_ALL_SHARDS),
                Command.of("FUNCTION DUMP", "", this::dump)
                        .reach(Reach.FILTERED)
                        .doc("7.0.0", "O(N) where N is the number of functions",
                                "Returns all libraries as a serialized binary payload.")
                        .flags(NOSCRIPT),
                Command.of("FUNCTION FLUSH", "[ASYNC | SYNC]", this::flush)
                        .doc("7.0.0", "O(N) where N is the number of functions deleted", "Deletes all libraries and functions.")
                        .flags(WRITE, NOSCRIPT, WHOLE_KEYSPACE)
                        .arity(-2)
                        .tips(ON_ALL_SHARDS),
                Command.of("FUNCTION HELP", "", (NodeCall call) -> HELP.write(call.request(), call.reply()))
                        .doc("7.0.0", "O(1)", "Returns helpful text about the different subcommands.")
                        .flags(LOADING, STALE),
                Command.of("FUNCTION KILL", "", this::kill)
                        .reach(Reach.FILTERED)
                        .doc("7.0.0", "O(1)", "Terminates a function during execution.")
                        .flags(NOSCRIPT, ALLOW_BUSY)
                        .tips("request_policy:all_shards", "response_policy:one_succeeded"),
                Command.of("FUNCTION LIST", "[LIBRARYNAME library-name-pattern] [WITHCODE]", this::list)
                        .reach(Reach.FILTERED)
                        .doc("7.0.0", "O(N) where N is the number of functions", "Returns information about all libraries.")
                        .flags(NOSCRIPT)
                        .tips("nondeterministic_output_order"),
                Command.of("FUNCTION LOAD", "[REPLACE] function-code", this::load)
                        .reach(Reach.FILTERED)
                        .doc("7.0.0", "O(1) (considering compilation time is redundant)", "Creates a library.")
                        .flags(WRITE, DENYOOM, NOSCRIPT, WHOLE_KEYSPACE)
                        .tips(ON_ALL_SHARDS),
                Command.of("FUNCTION RESTORE", "serialized-value [FLUSH | APPEND | REPLACE]", this::restore)
                        .reach(Reach.FILTERED)
                        .doc("7.0.0", "O(N) where N is the number of functions on the payload",
                                "Restores all libraries from a payload.")
                        .flags(WRITE, DENYOOM, NOSCRIPT, WHOLE_KEYSPACE)
                        .arity(-3)
                        .tips(ON_ALL_SHARDS),
                Command.of("FUNCTION STATS", "", this::stats)
                        .reach(Reach.FILTERED)
                        .doc("7.0.0", "O(1)", "Returns information about a function during execution.")
                        .flags(NOSCRIPT, ALLOW_BUSY)
                        .tips("nondeterministic_output", "request_policy:all_shards", "response_policy:special"));
    }

    // -- calls

    private void call(NodeCall call, boolean readOnly) {
        LoadedFunction function = functions.current().findFunction(call.request().toText(1));
        if (function == null) {
            throw Errors.err("Function not found");
        }
        // another client may have replaced the function since the request was admitted
        boolean onlyReads = readOnly || (call.caller() instanceof ClientSession client && !client.scriptsMayWrite());
        runners.computeIfAbsent(contexts.of(call), context -> new FunctionRunner(context, functions))
                .run(call, function, ScriptCommands.FIRST_KEY, keys(call), onlyReads);
    }

    private static int keys(NodeCall call) {
        return ScriptCommands.requireKeys(call, Arguments.integer(call.request(), ScriptCommands.KEYS_NUMBER, BAD_KEYS_NUMBER));
    }

    // -- changes

    /** Refuses a change that the user may not make, without making it. A replica needs this before it forwards the request. */
    void requireRights(Request request, KeyRights rights) {
        if (rights.writableKeys().isAll()) {
            return;
        }
        if (request.is(1, "DELETE")) {
            LibraryRights.requireChange(rights, request.toText(2));
        } else if (request.is(1, "LOAD")) {
            LibraryRights.requireLoad(rights, functions.load(code(request, rights), functions.current(), true, LoadTime.NEW));
        } else if (request.is(1, "RESTORE")) {
            restored(request, rights, LoadTime.RESTORED);
        }
    }

    /** The code in a request of FUNCTION LOAD. */
    private static LuaString code(Request request, KeyRights rights) {
        int code = request.count() - 1;
        HeapRoom.requireWithin(HeapLimit.LIBRARY, request.length(code));
        LuaString text = LuaString.of(request.toBytes(code));
        LibraryRights.requireChange(rights, FunctionLibrary.name(text));
        return text;
    }

    private void load(NodeCall call) {
        int code = call.argc() - 1;
        for (int i = 2; i < code; i++) {
            if (!call.is(i, "REPLACE")) {
                throw Errors.err("Unknown option given: " + call.request().toText(i));
            }
        }
        FunctionLibraries current = functions.current();
        LuaString text = code(call.request(), call);
        boolean known = mayHave(call, FunctionLibrary.name(text), text);
        FunctionLibrary library = functions.load(text, current, code > 2 || known, limit(call, LoadTime.NEW));
        LibraryRights.requireLoad(call, library);
        requireLoadable(call, library);
        current.put(library);
        changes.changed(call, List.of(library.name()));
        call.changedMany(1);
        if (known && call.recording()) {
            call.rewrite(4).arg("FUNCTION").arg("LOAD").arg("REPLACE").arg(call.request(), code);
        }
        call.reply().bulk(library.name());
    }

    private static LoadTime limit(NodeCall call, LoadTime ofClients) {
        return call.caller().trusted() ? LoadTime.UNLIMITED : ofClients;
    }

    /** Refuses a library that a replica would get and could not load. */
    private void requireLoadable(NodeCall call, FunctionLibrary library) {
        if (library.level() != FeatureLevel.REDIS) {
            call.require(library.level());
        }
    }

    /** Whether this node may already have the library that a request adds. */
    private boolean mayHave(NodeCall call, String name, LuaString code) {
        FunctionLibrary present = functions.current().find(name);
        return present != null && (call.caller().trusted() || (changes.isFromOthers(name) && present.code().equals(code)));
    }

    private void delete(NodeCall call) {
        String name = call.request().toText(2);
        LibraryRights.requireChange(call, name);
        boolean removed = functions.current().remove(name);
        if (!removed && !call.caller().trusted() && !changes.isFromOthers(name)) {
            throw Errors.err("Library not found");
        }
        changes.changed(call, List.of(name));
        call.changedMany(removed ? 1 : 0);
        call.reply().ok();
    }

    private void flush(NodeCall call) {
        if (call.argc() > 3) {
            throw Errors.subcommandSyntax(call.request());
        }
        if (call.argc() == 3 && !call.is(2, "SYNC") && !call.is(2, "ASYNC")) {
            throw Errors.err("FUNCTION FLUSH only supports SYNC|ASYNC option");
        }
        Set<String> names = names(functions.current());
        functions.clear();
        changes.changed(call, names);
        call.changedMany(1);
        call.reply().ok();
    }

    private void restore(NodeCall call) {
        if (call.argc() > 4) {
            throw Errors.subcommandSyntax(call.request());
        }
        String policy = call.argc() == 4 ? call.request().toText(3).toUpperCase(Locale.ROOT) : "APPEND";
        if (!List.of("FLUSH", "APPEND", "REPLACE").contains(policy)) {
            throw Errors.err("Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.");
        }
        FunctionLibraries restored = restored(call.request(), call, limit(call, LoadTime.RESTORED));
        restored.all().forEach(library -> requireLoadable(call, library));
        Set<String> names = names(restored);
        if (policy.equals("FLUSH")) {
            names.addAll(names(functions.current()));
            functions.replace(restored);
        } else {
            functions.requireRoom(functions.current().bytes() + restored.bytes());
            List<FunctionLibrary> present = restored.all().stream().filter(each -> functions.current().find(each.name()) != null).toList();
            boolean known = present.stream().allMatch(each -> mayHave(call, each.name(), each.code()));
            functions.current().putAll(restored, known || policy.equals("REPLACE"));
            if (!present.isEmpty() && call.recording()) {
                call.rewrite(4).arg("FUNCTION").arg("RESTORE").arg(call.request(), 2).arg("REPLACE");
            }
        }
        changes.changed(call, names);
        call.changedMany(1);
        call.reply().ok();
    }

    /** The libraries in a request of FUNCTION RESTORE. */
    private FunctionLibraries restored(Request request, KeyRights rights, LoadTime time) {
        if (request.count() > 3 && request.is(3, "FLUSH")) {
            LibraryRights.requireAll(rights);
        }
        FunctionLibraries restored = functions.loadAll(codes(request), time);
        restored.all().forEach(library -> LibraryRights.requireLoad(rights, library));
        return restored;
    }

    private static Set<String> names(FunctionLibraries libraries) {
        return libraries.all().stream().map(FunctionLibrary::name).collect(Collectors.toCollection(HashSet::new));
    }

    private List<byte[]> codes(Request request) {
        if (!DumpPayload.isIntact(request.bytes(), request.offset(2), request.length(2))) {
            throw Errors.err("DUMP payload version or checksum are wrong");
        }
        try {
            return FunctionsPayload.read(request.bytes(), request.offset(2), request.length(2), functions.codeBytesMax());
        } catch (RdbException refusal) {
            throw Errors.err(refusal.reason());
        }
    }

    // -- reports

    private List<FunctionLibrary> readable(NodeCall call, boolean withCode) {
        NameFilter keys = withCode ? call.queryableKeys() : call.readableKeys();
        return functions.current().all().stream().filter(library -> LibraryRights.covers(keys, library.name())).toList();
    }

    private void dump(NodeCall call) {
        List<byte[]> codes = readable(call, true).stream().map(library -> library.code().bytes()).toList();
        try (Arena arena = new GatedArena()) {
            call.reply().bulk(FunctionsPayload.of(codes, codecs.packsStrings(), arena).toArray(ValueLayout.JAVA_BYTE));
        }
    }

    private void list(NodeCall call) {
        Glob pattern = null;
        boolean withCode = false;
        for (int i = 2; i < call.argc(); i++) {
            if (!withCode && call.is(i, "WITHCODE")) {
                withCode = true;
            } else if (pattern == null && call.is(i, "LIBRARYNAME")) {
                if (++i == call.argc()) {
                    throw Errors.err("library name argument was not given");
                }
                pattern = new Glob(call.request().toBytes(i), true);
            } else {
                throw Errors.err("Unknown argument " + call.request().toText(i));
            }
        }
        Glob wanted = pattern;
        List<FunctionLibrary> listed = readable(call, withCode).stream()
                .filter(library -> wanted == null || wanted.matches(library.name())).toList();
        call.reply().array(listed.size());
        for (FunctionLibrary library : listed) {
            describe(library, withCode, call.reply());
        }
    }

    private static void describe(FunctionLibrary library, boolean withCode, ReplyWriter reply) {
        reply.map(withCode ? 4 : 3);
        field(reply, "library_name", library.name());
        field(reply, "engine", "LUA");
        reply.bulk("functions");
        reply.array(library.functions().size());
        for (Function function : library.functions().values()) {
            reply.map(3);
            field(reply, "name", function.name());
            reply.bulk("description");
            if (function.description() == null) {
                reply.nullBulk();
            } else {
                reply.bulk(function.description().bytes());
            }
            reply.bulk("flags");
            reply.set(function.flags().names().size());
            function.flags().names().forEach(reply::status);
        }
        if (withCode) {
            reply.bulk("library_code");
            reply.bulk(library.code().bytes());
        }
    }

    private void stats(NodeCall call) {
        BusyScript running = contexts.busyScripts().first();
        if (running != null && !running.isFunction()) {
            throw running.refusal();
        }
        ReplyWriter reply = call.reply();
        reply.map(2);
        reply.bulk("running_script");
        // the request contains keys and values
        if (running == null || !(running.isOf(call.caller().user().name()) || call.readableKeys().isAll())) {
            reply.nullBulk();
        } else {
            describe(running, reply);
        }
        reply.bulk("engines");
        reply.map(1);
        reply.bulk("LUA");
        reply.map(2);
        List<FunctionLibrary> libraries = readable(call, false);
        field(reply, "libraries_count", libraries.size());
        field(reply, "functions_count", libraries.stream().mapToLong(library -> library.functions().size()).sum());
    }

    private void describe(BusyScript running, ReplyWriter reply) {
        reply.map(3);
        field(reply, "name", running.name());
        reply.bulk("command");
        reply.array(running.command().size());
        running.command().forEach(reply::bulk);
        field(reply, "duration_ms", TimeUnit.NANOSECONDS.toMillis(clock.nanos() - running.startedNanos()));
    }

    private void kill(NodeCall call) {
        contexts.kill(call, true);
        call.reply().ok();
    }
}
