package io.granary.node.network;

import io.granary.node.client.ClientRegistry;
import io.granary.node.client.ClientState;
import io.granary.node.client.LoopBuffers;
import io.granary.node.client.TrustedCaller;
import io.granary.node.client.UnfinishedRequest;
import io.granary.node.dispatch.DispatchServices;
import io.granary.node.dispatch.Dispatcher;
import io.granary.node.dispatch.Dispatchers;
import io.granary.node.fault.NodeThreads;
import io.granary.node.replay.ParallelMetrics;
import io.granary.node.replay.ParallelReplay;
import io.granary.node.replay.ParallelStream;
import io.granary.node.replay.StreamApplication;
import io.granary.node.replay.StreamException;
import io.granary.node.replay.StreamFollower;
import io.granary.node.replay.StreamWorkers;
import io.granary.resp.RequestDecoder;
import io.granary.slots.memory.Spill;
import io.netty.buffer.ByteBufAllocator;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * Runs the commands of a file, in the same way as the stream of a primary. It has its own dispatcher, so its commands do not
 * count as commands of clients. For one thread.
 */
public final class FileClient implements AutoCloseable {

    /**
     * How other threads help with a long file.
     *
     * @param count the number of these threads
     * @param roundBytes {@code parallel-apply-bytes}
     */
    public record Assistance(NodeThreads threads, int count, long roundBytes) {}

    /** The threads begin after the bytes of so many rounds. Until then, the JIT compilers need the other cores. */
    private static final int SERIAL_ROUNDS = 1024;

    private final DispatchServices services;
    private final Dispatchers dispatchers;
    private final ByteBufAllocator allocator;
    private final SplittableRandom random;
    private final StreamFollower follower;
    private final TrustedCaller caller;
    private final StreamApplication stream;
    private final Runnable afterCommands;
    private final @Nullable Assistance assistance;
    private final List<Runnable> releases = new ArrayList<>();
    private @Nullable ParallelReplay parallel;
    private long serialBytes;

    /**
     * @param follower told what becomes of the commands
     * @param afterCommands runs whenever some commands have run
     * @param assistance null if this thread has to run all commands
     */
    public FileClient(
            ClientRegistry registry, Dispatchers dispatchers, ByteBufAllocator allocator, SplittableRandom random,
            StreamFollower follower, Runnable afterCommands, @Nullable Assistance assistance) {
        this.dispatchers = dispatchers;
        this.allocator = allocator;
        this.random = random;
        this.follower = follower;
        this.afterCommands = afterCommands;
        this.assistance = assistance;
        services = dispatchers.services();
        caller = new TrustedCaller(registry, allocator);
        stream = newStream();
    }

    private StreamApplication newStream() {
        LoopBuffers buffers = new LoopBuffers(allocator);
        Dispatcher dispatcher = dispatchers.make(buffers, random.split());
        releases.add(dispatcher::close);
        releases.add(buffers::close);
        return new StreamApplication(dispatcher, caller, new RequestDecoder(ClientState.STREAM_LIMITS), new UnfinishedRequest(), follower);
    }

    /** Runs whole commands and whole transactions. The last of them may wait for {@link #flush}. */
    public void run(MemorySegment commands) throws StreamException {
        if (parallel == null && assistance != null && serialBytes + commands.byteSize() > SERIAL_ROUNDS * assistance.roundBytes()) {
            parallel = startThreads(assistance);
        }
        if (parallel != null) {
            parallel.add(commands);
            return;
        }
        stream.apply(commands, 0, (int) commands.byteSize());
        serialBytes += commands.byteSize();
        afterCommands.run();
    }

    private ParallelReplay startThreads(Assistance wanted) {
        StreamWorkers workers = new StreamWorkers(stream.worker());
        while (workers.count() < Math.min(1 + wanted.count(), StreamWorkers.COUNT_MAX)) {
            ExecutorService thread = wanted.threads().serial("load-commands");
            releases.add(thread::shutdown);
            workers.add(thread, newStream().worker());
        }
        ParallelReplay replay = new ParallelReplay(
                new ParallelStream(services, caller, follower, stream, workers, wanted::roundBytes, new ParallelMetrics()),
                stream, afterCommands);
        releases.add(replay::close);
        return replay;
    }

    /** Tells whether Redis has written the next commands. */
    public void readsRedis(boolean value) throws StreamException {
        if (value != caller.isRedis()) {
            flush();
            caller.isRedis(value);
        }
    }

    /** Runs the commands that still wait. */
    public void flush() throws StreamException {
        if (parallel != null) {
            parallel.flush();
        }
    }

    /** Where a transaction that exceeds the free memory can be kept. */
    public Spill.Source spills() {
        return services.spills();
    }

    /** The database that the commands have selected, by its number in an RDB. */
    public int database() {
        return services.keyspace().numbers().inFile(caller.database());
    }

    @Override
    public void close() {
        services.watches().endTransaction(caller);
        releases.forEach(Runnable::run);
    }
}
