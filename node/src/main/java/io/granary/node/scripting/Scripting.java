package io.granary.node.scripting;

import io.granary.node.condition.BusyScripts;
import io.granary.node.config.CodecSettings;
import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.dispatch.SuspendableScripts;
import io.granary.node.fault.NodeThreads;
import io.granary.node.log.NodeLog;
import io.granary.node.system.Clock;
import io.granary.resp.Request;
import io.granary.resp.RequestEncoder;
import io.granary.slots.command.Command;
import io.granary.slots.command.KeyRights;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** The scripts of a node: its libraries of functions, and the commands that run EVAL and FCALL. */
public final class Scripting implements AutoCloseable {

    private final ScriptContexts contexts;
    private final Functions functions;
    private final ScriptCommands scriptCommands;
    private final FunctionCommands functionCommands;

    public Scripting(Configuration configuration, BusyScripts busyScripts, NodeThreads threads, Clock clock, NodeLog log) {
        contexts = new ScriptContexts(busyScripts, configuration.number("busy-reply-threshold"));
        functions = new Functions(threads, clock, log);
        scriptCommands = new ScriptCommands(contexts, functions.memory(), log);
        functionCommands = new FunctionCommands(functions, contexts, new CodecSettings(configuration), clock);
        LongSetting limit = configuration.number("maxmemory-scripts");
        LongSetting maxmemory = configuration.number("maxmemory");
        // a negative limit is a percentage
        Runnable applyLimit = () -> scriptCommands.cache().limitEvaluated(
                limit.value() < 0 ? maxmemory.value() / 100 * -limit.value() : limit.value());
        limit.onChange(applyLimit::run);
        maxmemory.onChange(applyLimit::run);
        applyLimit.run();
    }

    /** The libraries, which are saved and replicated with the keys. */
    public Functions functions() {
        return functions;
    }

    /** Sets the listener for changes of the libraries that clients make. */
    public void onChange(LibraryChanges listener) {
        functionCommands.onChange(listener);
    }

    /** Refuses a change of the libraries that the user may not make, without making it. */
    public void requireRights(Request request, KeyRights rights) {
        functionCommands.requireRights(request, rights);
    }

    /** Makes what runs the scripts of each dispatcher. */
    public SuspendableScripts.Factory suspendable() {
        return (dispatcher, buffers) -> new ScriptLanes(contexts, scriptCommands, functions, dispatcher, buffers);
    }

    public List<List<Command<NodeCall>>> families() {
        return List.of(scriptCommands.table(), functionCommands.table());
    }

    /** Writes a request for each script that loads it at another node. Returns false if they have more than {@code bytesMax} bytes. */
    public boolean write(ByteBuf requests, int bytesMax) {
        return scriptCommands.cache().forEachText(text -> {
            RequestEncoder.encode(requests, "SCRIPT".getBytes(StandardCharsets.US_ASCII), "LOAD".getBytes(StandardCharsets.US_ASCII), text);
            return requests.readableBytes() <= bytesMax;
        });
    }

    public ScriptFigures figures() {
        return new ScriptFigures(scriptCommands, functionCommands, functions);
    }

    /** Frees the texts of the scripts. No script may run any more. */
    @Override
    public void close() {
        scriptCommands.cache().clear();
    }
}
