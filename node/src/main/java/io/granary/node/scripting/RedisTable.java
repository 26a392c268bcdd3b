package io.granary.node.scripting;

import io.granary.lua.Call;
import io.granary.lua.JavaFunction;
import io.granary.lua.LuaState;
import io.granary.lua.LuaString;
import io.granary.lua.LuaTable;
import io.granary.lua.Results;
import io.granary.node.config.Latin1;
import io.granary.node.log.NodeLog;
import io.granary.node.system.Digest;
import io.granary.node.system.Version;
import io.granary.resp.DoubleText;
import io.granary.resp.Request;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.HeapRoom;
import io.granary.slots.keyspace.HeapLimit;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.CompositeByteBuf;
import io.netty.buffer.Unpooled;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The table {@code redis} of scripts, which is also called {@code server}, on one event loop. */
final class RedisTable {

    private static final int FIRST_BYTES = 4096;
    private static final int KEPT_BYTES_MAX = 1 << 20;
    /** The version of Valkey whose scripts run here. */
    private static final String VALKEY_VERSION = "9.1.0";
    private static final String ERR = "err";

    /** Marks an error that the statistics have already counted. In Redis, scripts can see this field, too. */
    private static final String COUNTED = "ignore_error_stats_update";

    private final NodeLog log;
    private final Request request = new Request();
    private final DoubleText numberText = new DoubleText();
    private Arena arena = Arena.ofConfined();
    private MemorySegment arguments = arena.allocate(FIRST_BYTES);
    /** Set by {@link #begin}, before any script can call a command. */
    @SuppressWarnings("NullAway.Init")
    private ScriptCalls calls;
    @SuppressWarnings("NullAway.Init")
    private ScriptWatch watch;
    private boolean resp3;

    RedisTable(NodeLog log) {
        this.log = log;
    }

    /** Begins a script. Its commands run through {@code current}. */
    void begin(ScriptCalls current, ScriptWatch newWatch) {
        calls = current;
        watch = newWatch;
        resp3 = false;
    }

    /** Ends a script, and frees the memory of long arguments. */
    void end() {
        makeRoom(0);
    }

    /** Whether the script has chosen RESP3. */
    boolean resp3() {
        return resp3;
    }

    LuaTable table() {
        LuaTable table = new LuaTable();
        table.set("call", new JavaFunction(call -> command(call, true)));
        table.set("pcall", new JavaFunction(call -> command(call, false)));
        table.set("setresp", new JavaFunction(this::setResp));
        table.set("sha1hex", new JavaFunction(RedisTable::sha1Hex));
        table.set("error_reply", new JavaFunction(RedisTable::errorReply));
        table.set("status_reply", new JavaFunction(RedisTable::statusReply));
        table.set("replicate_commands", new JavaFunction(_ -> true));
        table.set("set_repl", new JavaFunction(this::setRepl));
        table.set("breakpoint", new JavaFunction(_ -> false));
        table.set("debug", new JavaFunction(_ -> Results.none()));
        addLog(table);
        table.set("acl_check_cmd", new JavaFunction(this::mayCall));
        table.set("REPL_NONE", 0.0);
        table.set("REPL_AOF", 1.0);
        table.set("REPL_SLAVE", 2.0);
        table.set("REPL_REPLICA", 2.0);
        table.set("REPL_ALL", 3.0);
        addVersion(table);
        addValkeyVersion(table);
        return table;
    }

    /** Makes a table a global, with the names of Redis and of Valkey. */
    static void publish(LuaTable globals, LuaTable table) {
        globals.set("redis", table);
        globals.set("server", table);
    }

    /** Adds the function {@code log} and its levels. */
    void addLog(LuaTable table) {
        table.set("log", new JavaFunction(this::log));
        String[] levels = {"LOG_DEBUG", "LOG_VERBOSE", "LOG_NOTICE", "LOG_WARNING"};
        for (int i = 0; i < levels.length; i++) {
            table.set(levels[i], (double) i);
        }
    }

    static void addVersion(LuaTable table) {
        table.set("REDIS_VERSION", LuaString.of(Version.REDIS));
        table.set("REDIS_VERSION_NUM", versionNumber(Version.REDIS));
    }

    static void addValkeyVersion(LuaTable table) {
        table.set("SERVER_NAME", LuaString.of("valkey"));
        table.set("VALKEY_VERSION", LuaString.of(VALKEY_VERSION));
        table.set("VALKEY_VERSION_NUM", versionNumber(VALKEY_VERSION));
    }

    private static double versionNumber(String version) {
        int number = 0;
        for (String part : version.split("\\.")) {
            number = number << 8 | Integer.parseInt(part);
        }
        return number;
    }

    // -- call, pcall

    private Object command(Call call, boolean raising) {
        Object[] reply = {reply(call)};
        watch.called(calls.execution().lapNanos());
        if (raising && reply[0] instanceof LuaTable table && table.get(ERR) instanceof LuaString) {
            throw call.raise(table);
        }
        return Results.of(reply);
    }

    private @Nullable Object reply(Call call) {
        try {
            fillRequest(call);
        } catch (CommandException refusal) {
            return error(call.state, refusal.text());
        }
        try {
            return run(call.state);
        } catch (CommandException refusal) {
            return countedError(call.state, LuaString.of(refusal.text()));
        }
    }

    /** Creates the error of a command, which the statistics have already counted. */
    static LuaTable countedError(LuaState state, LuaString text) {
        LuaTable error = new LuaTable(state, 0, 0);
        error.set(ERR, text);
        error.set(COUNTED, true);
        return error;
    }

    /** Whether a value is an error that statistics count already. */
    static boolean isCountedError(@Nullable Object value) {
        return value instanceof LuaTable table && table.get(ERR) instanceof LuaString && table.get(COUNTED) != null;
    }

    /** An error as a value of Lua, with its code. */
    static LuaTable error(LuaState state, String text) {
        state.reserve(text.length());
        LuaTable error = new LuaTable(state, 0, 0);
        error.set(ERR, LuaString.of(text));
        return error;
    }

    private void fillRequest(Call call) {
        if (call.count() == 0) {
            throw new CommandException("ERR Please specify at least one argument for this redis lib call");
        }
        byte[][] values = new byte[call.count()][];
        long length = 0;
        for (int i = 0; i < values.length; i++) {
            values[i] = bytesOf(call.get(i + 1));
            length += values[i].length;
        }
        HeapRoom.requireWithin(HeapLimit.SCRIPT_CALL, length);
        if (length > Integer.MAX_VALUE) {
            throw new CommandException("ERR the arguments of redis.call may have 2 GB");
        }
        makeRoom(length);
        request.begin(arguments);
        int at = 0;
        for (byte[] bytes : values) {
            MemorySegment.copy(bytes, 0, arguments, ValueLayout.JAVA_BYTE, at, bytes.length);
            request.add(at, bytes.length);
            at += bytes.length;
        }
    }

    private byte[] bytesOf(@Nullable Object argument) {
        if (argument instanceof LuaString text) {
            return text.bytes();
        }
        if (argument instanceof Double number) {
            numberText.write(number);
            return Arrays.copyOf(numberText.bytes(), numberText.length());
        }
        throw new CommandException("ERR Lua redis lib command arguments must be strings or integers");
    }

    private void makeRoom(long bytes) {
        if (bytes > arguments.byteSize() || (arguments.byteSize() > KEPT_BYTES_MAX && bytes < FIRST_BYTES)) {
            arena.close();
            arena = Arena.ofConfined();
            arguments = arena.allocate(Math.max(FIRST_BYTES, bytes));
        }
    }

    private @Nullable Object run(LuaState state) {
        List<ByteBuf> chunks = new ArrayList<>(1);
        try {
            calls.run(request, chunks::add);
            if (chunks.isEmpty()) {
                return false;
            }
            if (chunks.size() == 1) {
                return ReplyToLua.read(state, chunks.getFirst());
            }
            CompositeByteBuf whole = Unpooled.compositeBuffer(chunks.size());
            chunks.forEach(chunk -> whole.addComponent(true, chunk.retain()));
            try {
                return ReplyToLua.read(state, whole);
            } finally {
                whole.release();
            }
        } finally {
            chunks.forEach(ByteBuf::release);
            request.trim();
        }
    }

    // -- the others

    private Object mayCall(Call call) {
        try {
            fillRequest(call);
            return calls.permits(request);
        } catch (CommandException refusal) {
            throw call.raise(error(call.state, refusal.text()));
        }
    }

    private Object setResp(Call call) {
        if (call.count() != 1) {
            throw call.raise(error(call.state, "ERR redis.setresp() requires one argument."));
        }
        double version = call.number(1);
        if (version != 2 && version != 3) {
            throw call.raise(error(call.state, "ERR RESP version must be 2 or 3."));
        }
        resp3 = version == 3;
        calls.execution().resp3(resp3);
        return Results.none();
    }

    /** {@code redis.sha1hex}. As in Redis, a value that is neither a string nor a number counts as an empty string. */
    private static Object sha1Hex(Call call) {
        if (call.count() != 1) {
            throw call.raise(error(call.state, "ERR wrong number of arguments"));
        }
        boolean isText = call.get(1) instanceof LuaString || call.get(1) instanceof Double;
        return LuaString.of(Digest.SHA_1.hex(isText ? call.string(1).bytes() : new byte[0]));
    }

    private static Object statusReply(Call call) {
        if (call.count() != 1 || !(call.get(1) instanceof LuaString text)) {
            return error(call.state, "ERR wrong number or type of arguments");
        }
        LuaTable table = call.newTable(0, 0);
        table.set("ok", text);
        return table;
    }

    /** Adds the code ERR if the text has no code. A text that begins with a dash has one. */
    private static Object errorReply(Call call) {
        if (call.count() != 1 || !(call.get(1) instanceof LuaString text)) {
            return error(call.state, "ERR wrong number or type of arguments");
        }
        String message = text.toString();
        if (message.startsWith("-")) {
            return error(call.state, message.substring(1));
        }
        return error(call.state, message.indexOf(' ') < 0 ? "ERR " + message : message);
    }

    /**
     * {@code redis.set_repl}. The append-only file is written from the replication log, so it always contains what the replicas
     * get. REPL_AOF or REPL_REPLICA alone therefore has the same effect as both.
     */
    private Object setRepl(Call call) {
        if (call.count() != 1) {
            throw call.raise(error(call.state, "ERR redis.set_repl() requires one argument."));
        }
        long flags = call.integer(1);
        if ((flags & ~3) != 0) {
            throw call.raise(error(call.state, "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE."));
        }
        calls.execution().replicate(flags != 0);
        return Results.none();
    }

    private Object log(Call call) {
        if (call.count() < 2) {
            throw call.raise(error(call.state, "ERR redis.log() requires two arguments or more."));
        }
        if (!(call.get(1) instanceof Double level)) {
            throw call.raise(error(call.state, "ERR First argument must be a number (log level)."));
        }
        if (level < 0 || level > 3) {
            throw call.raise(error(call.state, "ERR Invalid log level."));
        }
        StringBuilder text = new StringBuilder();
        for (int i = 2; i <= call.count() && text.length() < LuaString.TEXT_BYTES_MAX; i++) {
            if (call.get(i) instanceof LuaString || call.get(i) instanceof Double) {
                text.append(i > 2 ? " " : "").append(call.string(i));
            }
        }
        String message = Latin1.toUtf8(text.toString());
        switch (level.intValue()) {
            case 0 -> log.debug(message);
            case 1 -> log.verbose(message);
            case 2 -> log.notice(message);
            default -> log.warning(message);
        }
        return Results.none();
    }
}
