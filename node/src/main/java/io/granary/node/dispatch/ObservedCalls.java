package io.granary.node.dispatch;

import io.granary.node.acl.Redaction;
import io.granary.node.client.Caller;
import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.metrics.HotKeyWindows;
import io.granary.node.metrics.HotKeys;
import io.granary.node.metrics.SlowLog;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.KeyFlag;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The calls that COMMANDLOG and HOTKEYS report because of their size. A call needs one comparison with {@link #leastBytes}. Only larger
 * calls come here. While HOTKEYS counts, all calls do.
 */
public final class ObservedCalls {

    private final SlowLog largeRequests = new SlowLog();
    private final SlowLog largeReplies = new SlowLog();
    private final LongSetting requestBytes;
    private final LongSetting replyBytes;
    private final LongSetting requests;
    private final LongSetting replies;
    private volatile @Nullable HotKeys hotKeys;
    private final LongSetting topKeys;
    private final LongSetting samplingPercentage;
    private final LongSetting windowSeconds;
    private volatile @Nullable HotKeyWindows windows;
    private volatile long leastBytes;

    public ObservedCalls(Configuration configuration) {
        requestBytes = configuration.number("commandlog-request-larger-than");
        replyBytes = configuration.number("commandlog-reply-larger-than");
        requests = configuration.number("commandlog-large-request-max-len");
        replies = configuration.number("commandlog-large-reply-max-len");
        requestBytes.onChange(this::refresh);
        replyBytes.onChange(this::refresh);
        topKeys = configuration.number("hotkeys-top-k");
        samplingPercentage = configuration.number("hotkeys-sampling-percentage");
        windowSeconds = configuration.number("hotkeys-window-seconds");
        List.of(topKeys, samplingPercentage, windowSeconds).forEach(setting -> setting.onChange(this::resetWindows));
        resetWindows();
    }

    /** Discards what {@code hotkeys-top-k} has tracked. */
    public synchronized void resetWindows() {
        windows = topKeys.value() == 0 ? null
                : new HotKeyWindows(topKeys.intValue(), samplingPercentage.intValue(), windowSeconds.value() * 1000);
        refresh();
    }

    /** Null unless {@code hotkeys-top-k} is set. */
    public @Nullable HotKeyWindows windows() {
        return windows;
    }

    private synchronized void refresh() {
        leastBytes = hotKeys != null || windows != null ? 0 : Math.min(orNone(requestBytes.value()), orNone(replyBytes.value()));
    }

    private static long orNone(long threshold) {
        return threshold < 0 ? Long.MAX_VALUE : threshold;
    }

    /** Calls whose request and reply together are smaller need not be reported. */
    long leastBytes() {
        return leastBytes;
    }

    public SlowLog largeRequests() {
        return largeRequests;
    }

    public SlowLog largeReplies() {
        return largeReplies;
    }

    /** The session of HOTKEYS that counts calls; null if there is none. */
    public @Nullable HotKeys hotKeys() {
        return hotKeys;
    }

    /** Begins to count calls for a session of HOTKEYS. */
    public synchronized void countFor(HotKeys session) {
        hotKeys = session;
        refresh();
    }

    /** Ends the counting for a session. Another one may have begun since. */
    public synchronized void endOf(HotKeys session) {
        if (hotKeys == session) {
            hotKeys = null;
            refresh();
        }
    }

    /** Reports a call that has ended. */
    void ended(Caller caller, Command<?> command, Request request, int slot, long sent, long nanos, long nowMs) {
        if (caller.trusted()) {
            return;
        }
        HotKeys session = hotKeys;
        if (session != null) {
            if (session.isActive(nowMs)) {
                count(session, command, request, slot, nanos, request.extent() + sent);
            } else {
                endOf(session);
            }
        }
        HotKeyWindows tracked = windows;
        if (tracked != null && tracked.samples()) {
            command.keys(request, (argument, flags) -> {
                if (isKey(flags) && request.length(argument) <= HotKeys.KEY_BYTES_MAX) {
                    tracked.add(caller.database(), request.toBytes(argument), nowMs);
                }
            });
        }
        if (!command.is(CommandFlag.SKIP_SLOWLOG)) {
            log(largeRequests, caller, command, request, request.extent(), requestBytes.value(), requests.value(), nowMs);
            log(largeReplies, caller, command, request, sent, replyBytes.value(), replies.value(), nowMs);
        }
    }

    private static void log(
            SlowLog log, Caller caller, Command<?> command, Request request, long bytes, long threshold, long entries, long nowMs) {
        if (threshold >= 0 && bytes >= threshold) {
            log.add(request, Redaction.of(command, request), nowMs / 1000, bytes, caller.profile().address(),
                    caller.profile().name(), entries);
        }
    }

    /** Copies one key after the other, because a request may have more keys than the heap can hold. */
    private static void count(HotKeys session, Command<?> command, Request request, int slot, long nanos, long bytes) {
        int[] keys = new int[1];
        command.keys(request, (_, flags) -> keys[0] += isKey(flags) ? 1 : 0);
        if (keys[0] > 0 && session.called(slot, nanos, bytes)) {
            command.keys(request, (argument, flags) -> {
                if (isKey(flags) && request.length(argument) <= HotKeys.KEY_BYTES_MAX) {
                    session.add(request.toBytes(argument), nanos / keys[0], bytes / keys[0]);
                }
            });
        }
    }

    private static boolean isKey(int flags) {
        return (flags & KeyFlag.NOT_KEY.bit()) == 0;
    }
}
