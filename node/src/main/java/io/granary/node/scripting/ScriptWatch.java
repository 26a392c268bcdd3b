package io.granary.node.scripting;

import io.granary.lua.LuaTermination;
import io.granary.node.condition.BusyScript;
import io.granary.node.condition.BusyScripts;
import io.granary.node.config.LongSetting;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.log.NodeLog;
import io.granary.node.system.Clock;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Measures how long the scripts of one dispatcher run. A script that runs longer than {@code busy-reply-threshold} is busy.
 * From then on it is suspended every millisecond, so that its event loop can do other work.
 *
 * <p>If the JVM has no continuations, a script cannot be suspended, so it is stopped with an error. A script that has written
 * gets more time before that.
 */
final class ScriptWatch implements Runnable {

    private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final int THRESHOLDS_FOR_WRITERS = 12;
    private static final long NEVER_MS = TimeUnit.DAYS.toMillis(365);

    private final ScriptCalls calls;
    private final Clock clock;
    private final BusyScripts busyScripts;
    private final LongSetting busyThresholdMs;
    private final @Nullable ScriptLane lane;

    private @Nullable NodeCall call;
    private String name = "";
    private boolean function;
    private NodeLog log = NodeLog.silent();
    private long startedNanos;
    /** The time at which the script is suspended next, in monotonic nanoseconds. */
    private long dueNanos;
    private @Nullable BusyScript busy;

    /**
     * @param calls the commands that the scripts call
     * @param busyThresholdMs after which time a script is busy; 0 for never
     * @param lane the lane that can suspend a script, or null if the JVM has no continuations
     */
    ScriptWatch(ScriptCalls calls, BusyScripts busyScripts, LongSetting busyThresholdMs, @Nullable ScriptLane lane) {
        this.calls = calls;
        this.clock = calls.execution().services().clock();
        this.busyScripts = busyScripts;
        this.busyThresholdMs = busyThresholdMs;
        this.lane = lane;
    }

    /**
     * A script begins.
     *
     * @param newName its SHA1, or the name of the function
     */
    void begin(NodeCall newCall, String newName, boolean isFunction, NodeLog newLog) {
        call = newCall;
        name = newName;
        function = isFunction;
        log = newLog;
        startedNanos = calls.execution().lapNanos();
        long thresholdMs = busyThresholdMs.value();
        dueNanos = startedNanos + TimeUnit.MILLISECONDS.toNanos(
                thresholdMs <= 0 ? NEVER_MS : Math.min(thresholdMs, NEVER_MS));
    }

    /** The script has ended, and its locks are released or about to be. */
    void end() {
        call = null;
        if (busy != null && lane != null) {
            lane.ended(busy);
        }
        busy = null;
    }

    /** Called after each command of the script, because the command may have taken long. */
    void called(long nowNanos) {
        if (nowNanos - dueNanos >= 0) {
            run();
        }
    }

    /** From now on, SCRIPT KILL refuses to stop the script. If it has already succeeded, the script ends without a change. */
    void beforeFirstWrite() {
        if (busy != null && !busy.wrote(true)) {
            throw killed();
        }
    }

    /** Lets the event loop do other work while the script waits for a busy one. SCRIPT KILL ends only that one. */
    void awaitBusyScript() {
        dueNanos = clock.nanos();
        check(true);
    }

    /** Called by the interpreter at short intervals. */
    @Override
    public void run() {
        check(false);
    }

    private void check(boolean waits) {
        NodeCall running = call;
        if (running == null) {
            return;
        }
        long now = clock.nanos();
        if (now - dueNanos < 0) {
            return;
        }
        if (busy == null) {
            long ranMs = TimeUnit.NANOSECONDS.toMillis(now - startedNanos);
            if (lane == null) {
                endIfTooLong(running, ranMs);
                return;
            }
            log.warning("Slow script detected: still in execution after " + ranMs + " milliseconds. You can try killing the script"
                    + " using the " + (function ? "FUNCTION KILL" : "SCRIPT KILL") + " command. Script name is: " + name + ".");
            busy = new BusyScript(
                    name, running.caller().user().name(), function, running.caller().trusted(), running.request(), startedNanos);
            busy.wrote(waits || calls.wrote());
            busyScripts.add(busy);
        }
        if (lane != null) {
            busy.wrote(waits || calls.wrote());
            letOthersRun(lane, busy);
        }
    }

    private void letOthersRun(ScriptLane stopping, BusyScript script) {
        calls.execution().services().keyspace().holdLong(script);
        stopping.stop(script);
        if (busyScripts.mustEnd(script)) {
            throw killed();
        }
        dueNanos = clock.nanos() + SLICE_NANOS;
    }

    private LuaTermination killed() {
        log.notice("Lua script killed by user with SCRIPT KILL.");
        return new LuaTermination("Script killed by user with SCRIPT KILL...");
    }

    private void endIfTooLong(NodeCall running, long ranMs) {
        boolean wrote = calls.wrote();
        if (running.caller().trusted() || (wrote && ranMs < busyThresholdMs.value() * THRESHOLDS_FOR_WRITERS)) {
            return;
        }
        throw new LuaTermination("Script ended after " + ranMs + " milliseconds: no other client can be served meanwhile, since the"
                + " JVM runs without --add-exports=java.base/jdk.internal.vm=ALL-UNNAMED");
    }
}
