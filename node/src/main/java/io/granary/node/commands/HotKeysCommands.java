package io.granary.node.commands;

import static io.granary.node.client.ReplyFields.field;
import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.LOADING;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.STALE;

import io.granary.gossip.ClusterView;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.dispatch.ObservedCalls;
import io.granary.node.metrics.HotKeyWindows;
import io.granary.node.metrics.HotKeys;
import io.granary.node.system.Machine;
import io.granary.resp.ReplyWriter;
import io.granary.slots.SlotRange;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.HelpText;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** HOTKEYS: the keys that take most of the time and of the network. */
public final class HotKeysCommands {

    private static final HelpText HELP = new HelpText(
            "START <METRICS count [CPU] [NET]> [COUNT k] [DURATION duration] [SAMPLE ratio] [SLOTS count slot...]",
            "    Starts hotkeys tracking with specified metrics.",
            "    * METRICS count [CPU] [NET]",
            "        Specify count of metrics and choose amongst:",
            "        - CPU: Track hotkeys by CPU time percentage",
            "        - NET: Track hotkeys by network bytes percentage",
            "    * COUNT k",
            "        Specifies the value of K for the top-K hotkeys tracking. Default: 10",
            "    * DURATION duration",
            "        Specifies tracking duration in seconds. 0 means tracking will continue until manually stopped. Default: 0",
            "    * SAMPLE ratio",
            "        Keys are tracked with probability 1/ratio. Default: 1 (tracks every key)",
            "    * SLOTS count slot...",
            "        Specify which slots to track keys from. Only available in cluster mode. Default: empty (track all slots)",
            "STOP",
            "    Stop hotkeys tracking. Results are still available via GET",
            "GET",
            "    Get results from hotkeys tracking.",
            "RESET",
            "    Reset memory used for hotkeys tracking. Tracking must have been stopped.",
            "    Results will no longer be available after this command.");

    private final ObservedCalls calls;
    private final Supplier<@Nullable ClusterView> view;
    private @Nullable HotKeys session;
    /** The processor time of the process when the session began. */
    private Machine.CpuTime cpuAtStart = Machine.cpuTime();
    /** The same when this class noticed its end; null before. */
    private Machine.@Nullable CpuTime cpuAtEnd;

    /** @param view of the cluster; null if cluster mode is disabled */
    public HotKeysCommands(ObservedCalls calls, Supplier<@Nullable ClusterView> view) {
        this.calls = calls;
        this.view = view;
    }

    public List<Command<NodeCall>> table() {
        return Command.family(Group.SERVER,
                Command.<NodeCall>container("HOTKEYS")
                        .doc("8.6.0", "Depends on subcommand.", "A container for hotkeys tracking commands."),
                Command.of("HOTKEYS GET", "", this::get)
                        .doc("8.6.0", "O(K) where K is the number of hotkeys returned.",
                                "Returns lists of top K hotkeys depending on metrics chosen in HOTKEYS START command. Without such a "
                                        + "session, and with `hotkeys-top-k`, the reply is that of Valkey 9.2.")
                        .flags(ADMIN, NOSCRIPT)
                        .tips("nondeterministic_output", "request_policy:special", "response_policy:special"),
                Command.of("HOTKEYS HELP", "", (NodeCall call) -> HELP.write(call.request(), call.reply()))
                        .doc("8.6.1", "O(1)", "Return helpful text about HOTKEYS command parameters.")
                        .flags(LOADING, STALE),
                Command.of("HOTKEYS RESET", "", this::reset)
                        .doc("8.6.0", "O(1)", "Release the resources used for hotkey tracking.")
                        .flags(ADMIN, NOSCRIPT)
                        .tips("request_policy:special"),
                Command.of("HOTKEYS START",
                                "METRICS count [CPU] [NET] [COUNT k:integer] [DURATION seconds] [SAMPLE ratio:integer]"
                                        + " [SLOTS count slot [slot ...]]", this::start)
                        .arity(-2)
                        .doc("8.6.0", "O(1)", "Starts hotkeys tracking.")
                        .flags(ADMIN, NOSCRIPT)
                        .tips("request_policy:special"),
                Command.of("HOTKEYS STOP", "", this::stop)
                        .doc("8.6.0", "O(1)", "Stops hotkeys tracking.")
                        .flags(ADMIN, NOSCRIPT)
                        .tips("request_policy:special"));
    }

    private synchronized void start(NodeCall call) {
        if (session != null && session.isActive(call.nowMs())) {
            throw Errors.err("hotkey tracking session already in progress");
        }
        HotKeys begun = new HotKeys(HotKeysOptions.of(call, clusterOf(call)), call.nowMs());
        cpuAtStart = Machine.cpuTime();
        cpuAtEnd = null;
        session = begun;
        calls.countFor(begun);
        call.reply().ok();
    }

    private synchronized void stop(NodeCall call) {
        if (session == null || !session.isActive(call.nowMs())) {
            call.reply().nullBulk();
            return;
        }
        session.stop(call.nowMs());
        cpuAtEnd = Machine.cpuTime();
        calls.endOf(session);
        call.reply().ok();
    }

    private synchronized void reset(NodeCall call) {
        if (session != null && session.isActive(call.nowMs())) {
            throw Errors.err("hotkey tracking session in progress, stop tracking first");
        }
        session = null;
        calls.resetWindows();
        call.reply().ok();
    }

    private synchronized void get(NodeCall call) {
        ReplyWriter reply = call.reply();
        HotKeys current = session;
        if (current == null) {
            rates(call);
            return;
        }
        HotKeys.Options options = current.options();
        boolean sampled = options.slots() != null && options.ratio() > 1;
        reply.array(1);
        reply.map(7 + (sampled ? 2 : 0) + (options.slots() != null ? 2 : 0) + (options.time() ? 3 : 0) + (options.bytes() ? 2 : 0));
        field(reply, "tracking-active", current.isActive(call.nowMs()) ? 1 : 0);
        field(reply, "sample-ratio", options.ratio());
        reply.bulk("selected-slots");
        slots(reply, options.slots(), clusterOf(call));
        totals(reply, current.time(), options, "sampled-commands-selected-slots-us", "all-commands-selected-slots-us",
                "all-commands-all-slots-us");
        totals(reply, current.bytes(), options, "net-bytes-sampled-commands-selected-slots",
                "net-bytes-all-commands-selected-slots", "net-bytes-all-commands-all-slots");
        field(reply, "collection-start-time-unix-ms", current.startedMs());
        field(reply, "collection-duration-ms", current.durationMs(call.nowMs()));
        if (options.time()) {
            Machine.CpuTime now = cpuAtEnd != null ? cpuAtEnd : Machine.cpuTime();
            cpuAtEnd = current.isActive(call.nowMs()) ? null : now;
            field(reply, "total-cpu-time-user-ms", (long) ((now.userSeconds() - cpuAtStart.userSeconds()) * 1000));
            field(reply, "total-cpu-time-sys-ms", (long) ((now.systemSeconds() - cpuAtStart.systemSeconds()) * 1000));
        }
        if (options.bytes()) {
            field(reply, "total-net-bytes", current.countedBytes());
        }
        if (options.time()) {
            keys(reply, "by-cpu-time-us", current.byTime(), TimeUnit.MICROSECONDS.toNanos(1));
        }
        if (options.bytes()) {
            keys(reply, "by-net-bytes", current.byBytes(), 1);
        }
    }

    /** The reply of Valkey 9.2. */
    private void rates(NodeCall call) {
        ReplyWriter reply = call.reply();
        HotKeyWindows windows = calls.windows();
        if (windows == null) {
            reply.nullBulk();
            return;
        }
        List<HotKeyWindows.Rate> rates = windows.rates(call.nowMs());
        reply.array(rates.size());
        for (HotKeyWindows.Rate rate : rates) {
            reply.map(3);
            reply.bulk("key");
            reply.bulk(rate.key());
            field(reply, "db", call.keyspace().numbers().forClients(rate.database()));
            field(reply, "qps", rate.perSecond());
        }
    }

    private static void totals(
            ReplyWriter reply, HotKeys.Totals totals, HotKeys.Options options, String sampled, String selected, String all) {
        if (options.slots() != null && options.ratio() > 1) {
            field(reply, sampled, totals.sampled());
        }
        if (options.slots() != null) {
            field(reply, selected, totals.selected());
        }
        field(reply, all, totals.all());
    }

    /** Null if the client sees a server without cluster mode. */
    private @Nullable ClusterView clusterOf(NodeCall call) {
        return call.caller().standalone() ? null : view.get();
    }

    /** Each range is an array of one or two numbers. Without SLOTS these are all slots of this node. */
    private static void slots(ReplyWriter reply, @Nullable SlotSet selected, @Nullable ClusterView now) {
        SlotSet shown = selected != null ? selected : now == null ? SlotSet.ALL : now.ownedBy(now.myself());
        List<SlotRange> ranges = shown.ranges();
        reply.array(ranges.size());
        for (SlotRange range : ranges) {
            reply.array(range.first() == range.last() ? 1 : 2);
            reply.integer(range.first());
            if (range.first() != range.last()) {
                reply.integer(range.last());
            }
        }
    }

    private static void keys(ReplyWriter reply, String name, List<HotKeys.Key> keys, long unit) {
        reply.bulk(name);
        reply.array(2L * keys.size());
        for (HotKeys.Key key : keys) {
            reply.bulk(key.name());
            reply.integer(key.sum() / unit);
        }
    }
}
