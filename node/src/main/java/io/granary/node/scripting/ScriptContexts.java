package io.granary.node.scripting;

import io.granary.node.condition.BusyScripts;
import io.granary.node.config.LongSetting;
import io.granary.node.dispatch.Dispatcher;
import io.granary.node.dispatch.NestedExecution;
import io.granary.node.dispatch.NodeCall;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Finds what the scripts of each dispatcher share. It is made for the first script of a dispatcher. */
final class ScriptContexts {

    private final Map<NestedExecution, ScriptContext> contexts = new ConcurrentHashMap<>();
    private final Map<NestedExecution, Dispatcher> mainDispatchers = new ConcurrentHashMap<>();
    private final ReserveShares shares = new ReserveShares();
    private final BusyScripts busyScripts;
    private final LongSetting busyThresholdMs;

    /** @param busyThresholdMs after which time a script is busy; 0 for never */
    ScriptContexts(BusyScripts busyScripts, LongSetting busyThresholdMs) {
        this.busyScripts = busyScripts;
        this.busyThresholdMs = busyThresholdMs;
    }

    ReserveShares shares() {
        return shares;
    }

    BusyScripts busyScripts() {
        return busyScripts;
    }

    /** SCRIPT KILL and FUNCTION KILL. A user with key patterns may stop only its own scripts. */
    void kill(NodeCall call, boolean functions) {
        boolean any = call.mayChangeShared();
        String user = call.caller().user().name();
        busyScripts.kill(functions, script -> any || script.isOf(user),
                () -> call.deniedCommand("No permissions to kill the script of another user"));
    }

    /** Registers the main dispatcher of a thread, which cannot suspend a script. Most never run one, so its context is made later. */
    void register(Dispatcher main) {
        mainDispatchers.put(main, main);
    }

    /** Registers the dispatcher of a lane, which can suspend its scripts. */
    void register(Dispatcher own, ScriptLane lane) {
        contexts.put(own, create(own, lane));
    }

    void unregister(Dispatcher main) {
        mainDispatchers.remove(main);
    }

    /** What the scripts share that run inside this call. */
    ScriptContext of(NodeCall call) {
        return contexts.computeIfAbsent(call.nested(), main -> create(Objects.requireNonNull(mainDispatchers.get(main)), null));
    }

    private ScriptContext create(Dispatcher dispatcher, @Nullable ScriptLane lane) {
        ScriptCalls calls = new ScriptCalls(dispatcher.ofScripts());
        return new ScriptContext(calls, new ScriptWatch(calls, busyScripts, busyThresholdMs, lane));
    }
}
