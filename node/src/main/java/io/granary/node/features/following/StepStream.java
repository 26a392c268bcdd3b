package io.granary.node.features.following;

import io.granary.node.client.ClientState;
import io.granary.node.condition.OwnChanges;
import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.dispatch.DispatchServices;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.network.StreamReceiver;
import io.granary.node.replay.AppliedStream;
import io.granary.node.replication.replicas.Replicas;
import io.granary.node.transaction.CommandQueue;
import io.granary.resp.Request;
import io.granary.resp.RequestDecoder;
import io.granary.slots.Slot;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import java.lang.foreign.MemorySegment;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The owner's end of a connection from a runner, as {@link FollowedCommand} describes it: decodes steps, and acknowledges them. Runs on the
 * event loop of the connection.
 */
final class StepStream implements AppliedStream, StreamReceiver {

    /** After this time, the stream yields to the other clients of the event loop. */
    private static final long TIME_SLICE_NANOS = 20_000_000;

    /** How often a stream that waits for replicas polls their acknowledgements. */
    private static final long POLL_MS = 1;

    /** After an error, the runner has this long to read it and to close the connection. */
    private static final long CLOSE_DELAY_MS = 10_000;

    private static final int STEP_WORDS = 7;
    private static final int CLEAR_WORDS = 5;
    private static final int SHRINK_WORDS = 6;
    private static final int KEEP_WORDS = 7;
    private static final int NAMES_WORDS = 4;
    private static final int READ_WORDS = 4;

    private final DispatchServices services;
    private final Replicas replicas;
    private final OwnChanges changes;
    private final BackgroundCommands commands;
    private final Steps steps;
    private final Channel channel;
    private final Runnable announce;
    private final ByteBufAllocator allocator;
    private final RequestDecoder decoder = new RequestDecoder(ClientState.STREAM_LIMITS);
    private final Request request = new Request();
    private final CommandQueue queue = new CommandQueue();
    /** Whether the unit of a step is expected next. */
    private boolean begun;
    /** Whether a read-only request is expected next. */
    private boolean reads;
    /** Whether the unit is a transaction that has begun. */
    private boolean open;
    /** Whether a KEEP has arrived, and its CLEAR has not ended. */
    private boolean keeps;
    private long begunNanos;
    private boolean hasMore;
    private long done;
    /** The number of steps that were acknowledged to the runner. */
    private long acknowledged;
    /** Whether the replicas were asked to acknowledge the latest steps. */
    private boolean awaiting;
    /** Why no further step is applied; null as long as steps are. */
    private @Nullable String refusal;
    private boolean closed;

    /** @param announce serves clients that are blocked on changed keys */
    StepStream(
            DispatchServices services, Replicas replicas, OwnChanges changes, BackgroundCommands commands, Steps steps, Channel channel,
            Runnable announce) {
        this.replicas = replicas;
        this.announce = announce;
        this.services = services;
        this.changes = changes;
        this.commands = commands;
        this.steps = steps;
        this.channel = channel;
        allocator = channel.alloc();
    }

    @Override
    public int apply(MemorySegment in, int from, int to) {
        int at = from;
        begunNanos = services.clock().nanos();
        hasMore = false;
        try {
            while (at < to && refusal == null) {
                RequestDecoder.Result result = decoder.decode(in, at, to, request);
                if (result == RequestDecoder.Result.INCOMPLETE) {
                    return at;
                }
                if (result == RequestDecoder.Result.ERROR) {
                    throw new StepException("ERR " + decoder.error());
                }
                boolean taken = result != RequestDecoder.Result.COMPLETE || process();
                request.trim();
                at = taken ? decoder.consumed() : at;
                if (at < to && isTimeSliceOver()) {
                    hasMore = true;
                    return at;
                }
            }
        } catch (StepException reason) {
            end(reason);
        }
        return to;
    }

    private boolean isTimeSliceOver() {
        return services.clock().nanos() - begunNanos >= TIME_SLICE_NANOS;
    }

    /** Returns false if the request has not finished within the time slice, and must be processed again. */
    private boolean process() throws StepException {
        if (request.is(0, "CLUSTER") && request.count() > 2 && request.is(1, "FOLLOWED")) {
            return processControl();
        }
        if (request.is(0, "COMPRESSION") && !begun && !reads) {
            steps.compress(request);
            done++;
            return true;
        }
        Command<NodeCall> command = services.table().find(request);
        if (command == null || !command.accepts(request.count())) {
            throw new StepException(command == null ? Errors.unknownCommand(request).text() : Errors.wrongArity(command).text());
        }
        if (command.name().equals("SELECT") && !open) {
            steps.select(number(1));
        } else if (reads) {
            reads = false;
            steps.read(command, request, channel::write);
            channel.flush();
        } else if (!begun) {
            throw new StepException("ERR a change without a step");
        } else if (command.name().equals("MULTI") && !open) {
            open = true;
        } else if (command.name().equals("EXEC") && open) {
            open = false;
            begun = false;
            steps.run(queue);
            queue.clear();
            done++;
        } else if (open) {
            steps.requireHere(command, request);
            if (!queue.add(command, request, 0, allocator, Long.MAX_VALUE)) {
                throw new StepException("ERR a step is too long");
            }
        } else if (steps.run(command, request, this::isTimeSliceOver)) {
            begun = false;
            done++;
        } else {
            return false;
        }
        return true;
    }

    private boolean processControl() throws StepException {
        if (begun || reads) {
            throw new StepException("ERR a step without its request");
        }
        if (request.is(2, "STEP") && request.count() == STEP_WORDS) {
            steps.begin(slot(), number(4), number(5), number(6));
            begun = true;
        } else if (request.is(2, "SHRINK") && request.count() == SHRINK_WORDS) {
            steps.beginToShrink(slot(), number(4), number(5));
            begun = true;
        } else if (request.is(2, "KEEP") && request.count() == KEEP_WORDS && number(4) >= 0 && number(4) <= KeptNames.COUNT_MAX) {
            steps.keep(slot(), number(4), new NameHash(new UUID(number(5), number(6))));
            keeps = true;
        } else if (request.is(2, "NAMES") && request.count() == NAMES_WORDS && request.length(3) % Long.BYTES == 0) {
            steps.keep(request.bytes().asSlice(request.offset(3), request.length(3)));
        } else if (request.is(2, "CLEAR") && request.count() == CLEAR_WORDS) {
            if (!steps.clear(slot(), number(4), this::isTimeSliceOver)) {
                return false;
            }
            keeps = false;
            done++;
        } else if (request.is(2, "READ") && request.count() == READ_WORDS) {
            steps.begin(slot(), 0, 0, 0);
            reads = true;
        } else {
            throw new StepException(Errors.SYNTAX.text());
        }
        return true;
    }

    private int slot() throws StepException {
        long slot = number(3);
        if (!Slot.isValid(slot)) {
            throw new StepException("ERR Invalid or out of range slot");
        }
        return (int) slot;
    }

    private long number(int argument) throws StepException {
        if (!Arguments.isInteger(request, argument)) {
            throw new StepException(Errors.NOT_AN_INTEGER.text());
        }
        return Arguments.integer(request, argument);
    }

    /** Stops applying steps. Further input is read and discarded, so that the runner receives the error. */
    private void end(StepException reason) {
        refusal = reason.refusal().text().replaceAll("[\r\n]", " ");
        channel.eventLoop().schedule(() -> channel.close(), CLOSE_DELAY_MS, TimeUnit.MILLISECONDS);
    }

    // ---- acknowledgements

    /**
     * Acknowledges the applied steps, once all connected replicas and the append-only file have them and this node holds its lease.
     * Otherwise steps that are lost with a node would also be missing from the journal of the runner.
     */
    private void acknowledge() {
        if (awaiting || closed) {
            return;
        }
        if (done == acknowledged) {
            if (refusal != null) {
                reply("-" + refusal);
                // once
                closed = true;
            }
            return;
        }
        awaiting = true;
        long offset = replicas.offset();
        if (!replicas.acknowledgements().allReached(offset)) {
            replicas.acknowledgements().ask();
        }
        await(offset, done);
    }

    private void await(long offset, long steps) {
        if (closed) {
            return;
        }
        boolean lost = services.condition().replica();
        if (!lost && !(services.lease().request() && replicas.acknowledgements().allReached(offset) && services.gate().makeSafe(offset))) {
            channel.eventLoop().schedule(() -> await(offset, steps), POLL_MS, TimeUnit.MILLISECONDS);
            return;
        }
        awaiting = false;
        if (lost) {
            // the new owner reports what it has
            reply("-TRYAGAIN this node is no primary any more");
            closed = true;
            return;
        }
        acknowledged = steps;
        reply(":" + steps);
        acknowledge();
    }

    private void reply(String line) {
        channel.writeAndFlush(ByteBufUtil.writeAscii(allocator, line + "\r\n"));
    }

    // ---- the connection

    @Override
    public OwnChanges changes() {
        return changes;
    }

    @Override
    public boolean takes() {
        if (refusal == null) {
            steps.checkMemory();
        }
        return true;
    }

    @Override
    public boolean hasMore() {
        return hasMore;
    }

    @Override
    public void readApplied() {
        commands.wakeReaders();
        announce.run();
        if (keeps && refusal == null && !closed) {
            // a large slot takes long, and the runner would restart if this node were silent
            reply(":" + acknowledged);
        }
        acknowledge();
        services.activity().note();
    }

    @Override
    public void ended(String reason) {
        closed = true;
        hasMore = false;
        queue.clear();
        steps.forgetKept();
        commands.close();
    }
}
