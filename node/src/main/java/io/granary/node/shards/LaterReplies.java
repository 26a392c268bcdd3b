package io.granary.node.shards;

import io.granary.node.client.BlockedClient;
import io.granary.node.client.ClientSession;
import io.granary.node.client.DeferredCommand;
import io.granary.node.client.Suspension;
import io.granary.node.fault.Faults;
import io.granary.node.process.Claimant;
import io.granary.node.process.Grant;
import io.granary.node.process.MemoryBudget;
import io.granary.node.process.MemoryConsumer;
import io.granary.resp.ReplyBuffer;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.RowMemory;
import io.granary.slots.keyspace.HeapShare;
import io.granary.slots.keyspace.HeldLongException;
import io.granary.slots.memory.AllocationGate;
import io.granary.slots.memory.MemoryExhaustedException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.CompositeByteBuf;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Supplier;

/** Answers clients from other threads than their event loop. Meanwhile they are blocked. */
public final class LaterReplies {

    /** Ends work because this node stops. A client then loses its connection, as with any other command that has not run. */
    public static final CommandException STOPPING = new CommandException("TRYAGAIN this node stops");

    private static final String TIMED_OUT = "ERR the nodes of the cluster have not answered in time";

    private final Supplier<ByteBufAllocator> allocator;
    private final HeapShare share;
    private final Faults faults;
    private final MemoryBudget budget;
    private final AllocationGate gate = new AllocationGate() {
        @Override
        protected boolean isActive() {
            return true;
        }

        @Override
        public boolean refuses(Use use, long bytes) {
            return switch (use) {
                case JAVA_HEAP -> budget.request(MemoryConsumer.REQUEST, bytes) != Grant.NOW;
                case UNCLAIMED -> budget.request(MemoryConsumer.UNCLAIMED, bytes) != Grant.NOW;
                case DATA, BUFFER -> false;
            };
        }
    };

    /** @param share the heap for what other nodes send */
    public LaterReplies(Supplier<ByteBufAllocator> allocator, HeapShare share, MemoryBudget budget, Faults faults) {
        this.allocator = allocator;
        this.share = share;
        this.budget = budget;
        this.faults = faults;
    }

    /** Writes a reply. It may wait for other nodes. */
    @FunctionalInterface
    public interface Work {

        /** @param memory the heap for what other nodes send */
        void write(ReplyWriter reply, RowMemory memory) throws IOException, InterruptedException;
    }

    /** Returns work that starts over after a cache has evicted keys for it. The given work must have no effect if it fails. */
    public Work repeatedForMemory(Work work) {
        return (reply, memory) -> {
            long mark = reply.buffer().mark();
            Claimant claimant = newClaimant();
            while (true) {
                try {
                    work.write(reply, memory);
                    return;
                } catch (CommandException refusal) {
                    reply.buffer().rewind(mark);
                    memory.close();
                    if (!isOwnShortage(refusal) || !claimant.await(0)) {
                        throw refusal;
                    }
                }
            }
        };
    }

    /** Whether this node lacks memory. The error of another node has the same text, but is another object. */
    @SuppressWarnings("ReferenceEquality")
    public static boolean isOwnShortage(CommandException error) {
        return error == Errors.BEYOND_LIMIT;
    }

    public Claimant newClaimant() {
        return budget.claims().newClaimant();
    }

    /** Blocks a client until a virtual thread has written its reply. On the client's event loop. */
    public void answer(ClientSession session, long timeoutMs, Work work) {
        answer(session, timeoutMs, work, () -> { });
    }

    /** @param before as for {@link #send} */
    public void answer(ClientSession session, long timeoutMs, Work work, Runnable before) {
        BlockedClient client = block(session, timeoutMs);
        boolean resp3 = session.resp3();
        faults.threads().startVirtual("cluster-search", () -> send(client, write(resp3, closingAtStop(session, work)), before));
    }

    @SuppressWarnings("ReferenceEquality")
    private static Work closingAtStop(ClientSession session, Work work) {
        return (reply, memory) -> {
            try {
                work.write(reply, memory);
            } catch (CommandException refusal) {
                if (refusal == STOPPING) {
                    session.close();
                }
                throw refusal;
            }
        };
    }

    /** Blocks a client until {@link #send}. */
    public static BlockedClient block(ClientSession session, long timeoutMs) {
        return session.suspension().block(timeoutMs, new DeferredCommand(reply -> reply.error(TIMED_OUT)));
    }

    /**
     * Sends a reply and releases it.
     *
     * @param before runs on the client's event loop when the reply is written
     */
    public static void send(BlockedClient client, ByteBuf reply, Runnable before) {
        if (client.claim()) {
            client.reply(Suspension.NO_WRITE, writer -> {
                before.run();
                copy(reply, writer);
            }, reply::release);
        } else {
            reply.release();
        }
    }

    /** An error is written as such, so that the statistics count it. */
    private static void copy(ByteBuf reply, ReplyWriter writer) {
        if (reply.isReadable() && reply.getByte(reply.readerIndex()) == '-') {
            writer.error(reply.toString(StandardCharsets.ISO_8859_1).substring(1));
        } else {
            writer.raw(reply);
        }
    }

    /** Writes a reply, or the error with which the work ends, into a buffer that the caller releases. */
    public ByteBuf write(boolean resp3, Work work) {
        return writeEvicting(reply -> {
            reply.resp3(resp3);
            long mark = reply.buffer().mark();
            String error;
            try (RowMemory memory = new RowMemory(share)) {
                work.write(reply, memory);
                return;
            } catch (CommandException refused) {
                error = refused.text();
            } catch (InterruptedException _) {
                error = TIMED_OUT;
            } catch (MemoryExhaustedException | IOException failure) {
                error = "ERR " + failure.getMessage();
            } catch (HeldLongException busy) {
                error = String.valueOf(busy.getMessage());
            } catch (RuntimeException fault) {
                faults.report("a search over all shards", fault);
                error = "ERR the search has failed because of a fault of this node, which its log describes";
            }
            reply.buffer().rewind(mark);
            reply.error(error);
        });
    }

    /** Runs a search within the memory limit. Unlike the indexing on the same thread, it can be refused. */
    public void withinLimit(Runnable search) {
        AllocationGate previous = AllocationGate.install(gate);
        try {
            search.run();
        } finally {
            AllocationGate.install(previous);
        }
    }

    /** Writes into a buffer, which the caller releases. The writer gets a {@link CommandException} if the memory runs out. */
    public ByteBuf write(Consumer<ReplyWriter> writer) {
        return write(writer, bytes -> budget.request(MemoryConsumer.REQUEST, bytes) == Grant.NOW);
    }

    /** As {@link #write(Consumer)}, on a thread that holds no lock of a slot, and so can wait while a cache evicts keys. */
    public ByteBuf writeEvicting(Consumer<ReplyWriter> writer) {
        return write(writer, budget.claims()::await);
    }

    private ByteBuf write(Consumer<ReplyWriter> writer, LongPredicate fits) {
        try (ReplyBuffer replies = new ReplyBuffer(allocator.get())) {
            replies.watch(bytes -> {
                // The reply is copied to its connection, or decoded. It keeps a distance from the reserve, where its client is closed.
                if (!fits.test(bytes + Math.min(bytes, budget.limit().reserveBytes()) + ReplyBuffer.WATCHED_BYTES)) {
                    throw Errors.BEYOND_LIMIT;
                }
            });
            writer.accept(new ReplyWriter(replies));
            CompositeByteBuf whole = allocator.get().compositeBuffer(Integer.MAX_VALUE);
            replies.drain(chunk -> whole.addComponent(true, chunk));
            return whole;
        }
    }
}
