package io.granary.node.features.search;

import io.granary.node.shards.Shards;
import io.granary.node.shards.SlotQuestion;
import io.granary.node.system.Clock;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.CallSettings;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.NameFilter;
import io.granary.slots.command.Progress;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Keyspace;
import java.util.random.RandomGenerator;

/** A search on this node. It runs in one go, but ends when its time is over. */
final class SearchCall extends SlotCall {

    static final long ANY_TIME = Long.MAX_VALUE;

    /** A search needs more time than its thread has. */
    static final class LongerException extends RuntimeException {

        private static final long serialVersionUID = 1;

        static final LongerException INSTANCE = new LongerException();

        private LongerException() {
            super(null, null, false, false);
        }
    }

    private final NameFilter readable;
    private final Clock clock;
    private final long endMs;
    private final long stepsEndNanos;

    /**
     * Creates a search that has not begun.
     *
     * @param stepsEndNanos after this time, no further step begins; {@link #ANY_TIME} for no limit
     */
    SearchCall(
            Keyspace keyspace, ReplyWriter reply, CallSettings settings, RandomGenerator random, SlotQuestion asked, Clock clock,
            long endMs, long stepsEndNanos) {
        super(keyspace, reply, settings.with(settings.search().ofShard()), random);
        noTouch(asked.noTouch());
        readable = asked.readable();
        this.clock = clock;
        this.endMs = endMs;
        this.stepsEndNanos = stepsEndNanos;
    }

    /** Whether a thread that others wait for must not take a further step. */
    static boolean isOver(Clock clock, long stepsEndNanos) {
        return stepsEndNanos != ANY_TIME && clock.nanos() - stepsEndNanos >= 0;
    }

    /** Those of the client, which the node that asks has sent. */
    @Override
    public NameFilter readableKeys() {
        return readable;
    }

    @Override
    public NameFilter queryableKeys() {
        return readable;
    }

    @Override
    public void pause(Progress progress) {
        if (isOver(clock, stepsEndNanos)) {
            progress.close();
            throw LongerException.INSTANCE;
        }
        if (clock.unixMs() > endMs) {
            progress.close();
            throw new CommandException(Shards.TIMED_OUT);
        }
    }
}
