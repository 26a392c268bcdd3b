package io.granary.node.dispatch;

import io.granary.node.changes.UnitLog;
import io.granary.node.client.ClientSession;
import io.granary.node.client.KeyTracking;
import io.granary.node.metrics.LoopStatistics;
import io.granary.resp.ReplyBuffer;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.KeyWait;
import io.granary.slots.keyspace.Delivery;
import io.granary.slots.memory.AllocationGate;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Runs the commands of blocked clients again, each as a unit of its own, when their keys have data. The event loop that has
 * changed a key runs them while it holds the lock of the key. It may not be the event loop of the client. So nothing here writes
 * to the client's session.
 */
public final class WokenExecution {

    /** The offset of a command that has changed nothing. */
    public static final long NO_WRITE = -1;

    /** A reply up to this length is copied, so that it does not take a whole chunk with it. */
    private static final int SHORT_REPLY_BYTES = 1024;

    private final DispatchServices services;
    private final UnitLog log;
    private final ReplyBuffer replies;
    private final WokenCall call;
    private final LockedExecution locked;
    private final Permissions permissions;
    private final Refusals refusals;
    private final Unit unit = new Unit();
    private long offset;

    public WokenExecution(
            DispatchServices services, LoopStatistics statistics, ByteBufAllocator allocator, RandomGenerator random) {
        this.services = services;
        this.log = services.log();
        this.replies = new ReplyBuffer(allocator);
        ReplyWriter reply = new ReplyWriter(replies);
        this.permissions = services.newPermissions();
        this.call = new WokenCall(services, permissions, reply, random);
        this.refusals = new Refusals(services, reply, statistics);
        this.locked = new LockedExecution(services, reply, replies, call, refusals, statistics);
    }

    /** The result of a command that has run again. */
    public enum Result { ANSWERED, FAILED, DENIED, WAITS_ON }

    /** The call of a woken client. */
    private static final class WokenCall extends NodeCall {

        private @Nullable KeyTracking reader;
        private @Nullable KeyWait next;
        private @Nullable Delivery delivery;

        WokenCall(DispatchServices services, Permissions permissions, ReplyWriter reply, RandomGenerator random) {
            super(services, permissions, reply, random);
        }

        @Override
        public boolean await(KeyWait wait) {
            next = wait;
            return true;
        }

        @Override
        protected void delivers(Delivery record) {
            delivery = record;
        }

        @Override
        public @Nullable KeyTracking reader(Command<?> command) {
            return reader;
        }
    }

    /**
     * Runs the command of a client again. The lock of its keys is held.
     *
     * @param request a copy of the client's request
     * @param slot the slot of its keys
     * @param wait what the client waits for
     * @param reader the client's tracking, if the client caches the keys that the command reads
     */
    public Result run(
            ClientSession session, Command<NodeCall> command, Request request, int slot, KeyWait wait,
            @Nullable KeyTracking reader) {
        call.begin(session, services.callSettings());
        call.reply().resp3(session.resp3());
        call.reader = reader;
        call.next = null;
        offset = NO_WRITE;
        call.delivery = null;
        // The rights may have changed while the client was blocked.
        CommandException refusal = permissions.refusal(session, command, request);
        if (refusal == null && command.is(CommandFlag.WRITE)) {
            refusal = services.condition().refusalByRole(session.standaloneServer());
        }
        if (refusal != null) {
            refusals.error(refusal.text());
            return Result.DENIED;
        }
        unit.set(request, command, slot, Unit.hash(services.keyspace(), command, request));
        boolean completed;
        AllocationGate previous = AllocationGate.install(call.memory());
        try {
            completed = locked.runAgain(unit, wait.again(), services.clock().unixMs());
        } finally {
            AllocationGate.install(previous);
        }
        if (!call.effects().isEmpty()) {
            offset = log.append(call.effects().slot(slot));
            call.effects().clear();
        }
        return !completed ? Result.FAILED : call.next != null ? Result.WAITS_ON : Result.ANSWERED;
    }

    /** What the client waits for from now on, if the latest command has found no data; else null. */
    public @Nullable KeyWait next() {
        return call.next;
    }

    /** The offset in the replication log after the changes of the latest command, or {@link #NO_WRITE}. */
    public long offset() {
        return offset;
    }

    /** The record of the latest command, if it was a pop. The caller has to report whether the reply arrives. */
    public @Nullable Delivery delivery() {
        return call.delivery;
    }

    /** Takes the encoded reply of the latest command. */
    public List<ByteBuf> takeReply() {
        if (replies.size() <= SHORT_REPLY_BYTES) {
            return List.of(Unpooled.wrappedBuffer(replies.takeBytes()));
        }
        List<ByteBuf> chunks = new ArrayList<>(1);
        replies.drain(chunks::add);
        replies.reuse();
        return Collections.unmodifiableList(chunks);
    }

    /** Frees the buffer for replies. */
    public void close() {
        replies.close();
    }
}
