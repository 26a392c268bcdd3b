package io.granary.node.dispatch;

import io.granary.node.process.MemoryBudget;
import io.granary.node.process.MemoryPart;
import io.granary.resp.ReplyBuffer;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.Body;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.CommandTable;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.keyspace.JavaHeap;
import io.granary.slots.memory.AllocationGate;

/**
 * Measures the memory that a read takes, by running it without keeping its reply. The read leaves no trace: it expires no key, and changes
 * neither access clocks nor statistics. The locks of its keys are held.
 */
final class DryRun extends AllocationGate {

    private final NodeCall outer;
    private final MemoryBudget budget;
    private final CommandTable<NodeCall> table;
    private final ReplyBuffer replies = ReplyBuffer.counting();
    private final NodeCall call;
    private long bufferBytes;
    private long replyBytes;
    private boolean tooLarge;
    /** Whether the body is that of a write, which has to end when it asks for the memory of its value. */
    private boolean creates;
    /** A search first updates its index, which must not end at any buffer. */
    private boolean searches;

    DryRun(NodeCall outer, DispatchServices services) {
        this.outer = outer;
        table = services.table();
        budget = services.condition().budget();
        call = new NodeCall(services, services.newPermissions(), new ReplyWriter(replies), outer.random()) {
            @Override
            public boolean isDryRun() {
                return true;
            }

            @Override
            protected boolean removesExpired() {
                return false;
            }

            @Override
            protected boolean replacesExpired() {
                return false;
            }

            @Override
            public void requireMemory(long bytes) {
                AllocationGate.require(Use.BUFFER, bytes);
                if (creates) {
                    throw Errors.BEYOND_LIMIT;
                }
            }
        };
        call.countNoLookups();
        replies.watch(bytes -> {
            if (bytes > budget.limit().bytes() - budget.ledger().bytes(MemoryPart.DATA) + budget.claims().releasableBytes()) {
                tooLarge = true;
                throw Errors.BEYOND_LIMIT;
            }
        });
    }

    /** The size of a new value. The write must call {@code requireMemory} before any change, and its key must not exist. */
    long createdBytes(Body<? super NodeCall> write, Request request, int database, int slot) {
        creates = true;
        try {
            return Math.max(bytes(write, request, database, slot), bufferBytes);
        } finally {
            creates = false;
        }
    }

    /** The length of the reply and of the largest buffer; the memory limit if the read cannot be completed within it. */
    long bytes(Body<? super NodeCall> read, Request request, int database, int slot) {
        call.begin(outer.caller(), outer.settings());
        call.noTouch(true);
        call.reply().resp3(outer.reply().resp3());
        call.begin(request, database, slot, outer.nowMs());
        bufferBytes = 0;
        tooLarge = false;
        Command<NodeCall> command = table.find(request);
        searches = command != null && command.group() == Group.SEARCH;
        AllocationGate previous = install(this);
        try {
            read.run(call);
            // the rows of a search may hold another copy of its largest buffer
            return tooLarge ? budget.limit().bytes() : replies.size() + (searches ? 2 : 1) * bufferBytes;
        } catch (RuntimeException failure) {
            // a full Java heap, or a full share of it, would end the unit halfway
            tooLarge |= failure instanceof CommandException error && error.text().contains(JavaHeap.ADVICE);
            // the real command meets any other error again, and answers it
            return tooLarge ? budget.limit().bytes() : 0;
        } finally {
            install(previous);
            replyBytes = replies.size();
            replies.rewind(0);
            call.clearBuffers();
        }
    }

    /** The length of the reply in the latest measurement, as far as it has got. */
    long replyBytes() {
        return replyBytes;
    }

    @Override
    protected boolean isActive() {
        return true;
    }

    @Override
    public boolean refuses(Use use, long bytes) {
        bufferBytes = Math.max(bufferBytes, bytes);
        if (!outer.memory().fits(bytes)) {
            tooLarge = true;
            outer.memory().noteLack(replies.size() + bytes);
        }
        return tooLarge && (!searches || use == Use.JAVA_HEAP);
    }
}
