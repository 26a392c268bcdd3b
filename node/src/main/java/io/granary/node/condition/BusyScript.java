package io.granary.node.condition;

import io.granary.node.client.ClientThread;
import io.granary.resp.Request;
import io.granary.slots.command.CommandException;
import io.granary.slots.keyspace.HeldLongException;
import io.granary.slots.keyspace.LongHold;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

/** A script that runs longer than {@code busy-reply-threshold}. Its event loop runs it in short slices. */
public final class BusyScript implements LongHold {

    private static final CommandException BUSY_SCRIPT = new CommandException(
            "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.");
    private static final CommandException BUSY_FUNCTION = new CommandException(
            "BUSY Redis is busy running a script. You can only call FUNCTION KILL or SHUTDOWN NOSAVE.");

    /** FUNCTION STATS shows only the beginning of a longer request, because its copy lies in the heap. */
    private static final int SHOWN_BYTES_MAX = 1 << 18;
    private static final int ARGUMENT_BYTES = 24;

    private final String name;
    private final String user;
    private final boolean function;
    private final boolean ofPrimary;
    private final List<byte[]> command = new ArrayList<>();
    private final long startedNanos;
    /** SCRIPT KILL and the first write of the script run on different event loops, and only one of them may succeed. */
    private final AtomicReference<Fate> fate = new AtomicReference<>(Fate.KILLABLE);

    /** Used by the event loop of the script only. */
    private boolean running = true;

    private enum Fate { KILLABLE, MUST_FINISH, KILLED }

    /**
     * Notes that a script is busy.
     *
     * @param name the SHA1 of the script, or the name of the function
     * @param ofPrimary whether the primary of this node has sent the script
     * @param request the request that has started it
     */
    public BusyScript(String name, String user, boolean function, boolean ofPrimary, Request request, long startedNanos) {
        this.name = name;
        this.user = user;
        this.function = function;
        this.ofPrimary = ofPrimary;
        this.startedNanos = startedNanos;
        int left = SHOWN_BYTES_MAX;
        for (int i = 0; i < request.count() && left > 0; i++) {
            command.add(request.toBytes(i, left));
            left -= command.getLast().length + ARGUMENT_BYTES;
        }
    }

    public String name() {
        return name;
    }

    /** Whether the user with this name has started the script. */
    public boolean isOf(String userName) {
        return user.equals(userName);
    }

    /** Whether this is a function of FCALL, not a script of EVAL. */
    public boolean isFunction() {
        return function;
    }

    /** The request that has started the script. */
    public List<byte[]> command() {
        return command;
    }

    /** The start of the script, in monotonic nanoseconds. */
    public long startedNanos() {
        return startedNanos;
    }

    /** The error that other clients get. */
    public CommandException refusal() {
        return function ? BUSY_FUNCTION : BUSY_SCRIPT;
    }

    boolean isOfPrimary() {
        return ofPrimary;
    }

    public boolean hasWritten() {
        return fate.get() == Fate.MUST_FINISH;
    }

    /** Sets whether the script has written, or is about to. Returns false if it has been killed, and so must not write. */
    public boolean wrote(boolean now) {
        Fate next = now ? Fate.MUST_FINISH : Fate.KILLABLE;
        return fate.updateAndGet(before -> before == Fate.KILLED ? before : next) == next;
    }

    boolean isKilled() {
        return fate.get() == Fate.KILLED;
    }

    /** Returns false if the script has written. */
    boolean kill() {
        return fate.compareAndExchange(Fate.KILLABLE, Fate.KILLED) != Fate.MUST_FINISH;
    }

    // -- the locks that it holds

    @Override
    public boolean isRunning() {
        return running;
    }

    public void running(boolean now) {
        running = now;
    }

    @Override
    public void requirePatience() {
        if (ClientThread.isCurrent()) {
            throw new HeldLongException(refusal().text());
        }
    }
}
