package io.granary.node.dispatch;

import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Group;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The properties of commands that admission, execution and replay derive from their flags and names. */
public final class CommandTraits {

    /** The commands that run at once inside a transaction. All others are queued. */
    private static final Set<String> RUN_INSIDE_MULTI = Set.of("EXEC", "DISCARD", "MULTI", "WATCH", "QUIT", "RESET");

    /** The flags of a command that writes to the whole keyspace. Such a command has both. */
    static final long WHOLE_WRITE = CommandFlag.WRITE.bit() | CommandFlag.WHOLE_KEYSPACE.bit();

    /** Commands that may change data have one of these. They are replicated, and a pause of writes holds them back. */
    static final long WRITES = CommandFlag.WRITE.bit() | CommandFlag.MAY_REPLICATE.bit();

    /** Commands that read or write data have one of these. */
    static final long FOR_DATA = CommandFlag.READONLY.bit() | CommandFlag.WRITE.bit();

    private CommandTraits() {}

    /** Whether the command runs at once, even inside a transaction. */
    public static boolean runsInsideMulti(Command<?> command) {
        return (command.flagBits() & FOR_DATA) == 0 && RUN_INSIDE_MULTI.contains(command.name());
    }

    public static boolean isExec(@Nullable Command<?> command) {
        return command != null && command.group() == Group.TRANSACTIONS && command.name().equals("EXEC");
    }

    /**
     * Whether a write runs without the lease if no replica could undo it. Commands that remove all data do, because operators use them to
     * take a cluster apart. Redis asks for no majority either if a command names no key.
     */
    static boolean needsNoLease(long flagBits) {
        return (flagBits & WHOLE_WRITE) == WHOLE_WRITE;
    }

    /** Whether a command is FLUSHALL or FLUSHDB. Without the lease, only these two need no write quorum either. */
    static boolean isFlush(Command<?> command) {
        return needsNoLease(command.flagBits()) && (command.name().equals("FLUSHALL") || command.name().equals("FLUSHDB"));
    }

    /**
     * Whether the reply to a command with these flags waits for the lease: all writes, but no messages, which change no data. A script may
     * write, but not on a replica.
     */
    static boolean needsLease(long flags, boolean replica) {
        return (flags & CommandFlag.WRITE.bit()) != 0
                || (!replica && (flags & (CommandFlag.MAY_REPLICATE.bit() | CommandFlag.PUBSUB.bit())) == CommandFlag.MAY_REPLICATE.bit());
    }
}
