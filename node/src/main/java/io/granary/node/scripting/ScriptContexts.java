package io.granary.node.scripting;

import io.granary.node.condition.BusyScripts;
import io.granary.node.config.LongSetting;
import io.granary.node.dispatch.NestedExecution;
import io.granary.node.dispatch.NodeCall;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Finds what the scripts of each dispatcher share. It is made for the first script of a dispatcher. */
final class ScriptContexts {

    private final Map<NestedExecution, ScriptContext> contexts = new ConcurrentHashMap<>();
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

    /** What the scripts share that run inside this call. */
    ScriptContext of(NodeCall call) {
        return of(call.nested(), null);
    }

    /** As the other method. {@code lane} can suspend the scripts; it is null if nothing can. */
    ScriptContext of(NestedExecution execution, @Nullable ScriptLane lane) {
        return contexts.computeIfAbsent(execution, _ -> {
            ScriptCalls calls = new ScriptCalls(execution.ofScripts());
            return new ScriptContext(calls, new ScriptWatch(calls, busyScripts, busyThresholdMs, lane));
        });
    }
}
