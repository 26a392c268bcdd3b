package io.granary.tools.cluster;

import io.granary.resp.Frame;
import io.granary.resp.Frame.ErrorFrame;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.Replies;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the keys that one connection writes from causing evictions. After CLIENT NO-KEY-EVICTION, the target refuses each key that does
 * not fit. Redis, Valkey and Granary 0.7 lack this command, so they get a batch only while they are well below {@code maxmemory}, and
 * have evicted no key. For one thread.
 */
public final class TargetMemory {

    /** A full target that compresses gets so long to begin a training, and so long to free memory with the new dictionary. */
    private static final int TRAINING_BEGIN_SECONDS = 5;
    private static final int TRAINING_END_SECONDS = 300;
    private static final long RETRY_MS = 250;

    /** @param refusesItself whether the target has accepted CLIENT NO-KEY-EVICTION */
    record Guard(MemoryCheck check, Address target, boolean refusesItself) {}

    private final Connection connection;
    private final @Nullable Guard guard;
    /** Both are null unless the target has refused all requests since some time. */
    private @Nullable Deadline trainingBegin;
    private @Nullable Deadline trainingEnd;

    TargetMemory(Connection connection, @Nullable Guard guard) {
        this.connection = connection;
        this.guard = guard;
    }

    /** For a target that may evict keys. */
    public static TargetMemory unguarded(Connection connection) {
        return new TargetMemory(connection, null);
    }

    /** Returns false if the server does not know the command, or the user may not run it. */
    static boolean forbidEviction(Connection connection) throws IOException {
        try {
            connection.call("CLIENT", "NO-KEY-EVICTION", "ON");
            return true;
        } catch (ErrorReply _) {
            return false;
        }
    }

    /** Whether {@link #beforeBatch} needs the size of a batch. Otherwise a sender need not measure it. */
    public boolean needsSizes() {
        return guard != null && !guard.refusesItself;
    }

    /**
     * Throws if a batch might make the target evict keys. No reply may be outstanding.
     *
     * @param bytes about how much memory the batch will take
     */
    public void beforeBatch(long bytes) throws IOException {
        if (guard != null && !guard.refusesItself) {
            guard.check.requireDistance(guard.target, info(), bytes);
        }
    }

    /** Whether a key did not fit. The sender passes each reply, and calls {@link #awaitMemory} before it sends such a key again. */
    public boolean isRefusal(Frame reply) {
        if (!reply.isError()) {
            trainingBegin = null;
            trainingEnd = null;
        }
        return guard != null && reply instanceof ErrorFrame error && error.code().equals("OOM");
    }

    /**
     * Pauses if a target that compresses may be about to free memory, because keys can arrive faster than it trains its dictionary. No
     * reply may be outstanding.
     *
     * @throws IOException with the limit and the advice, if a further attempt is useless
     */
    public void awaitMemory(Frame refusal) throws IOException {
        if (guard == null) {
            throw new IOException(refusal.text());
        }
        if (!guard.check.compresses(guard.target) || !mayFreeMemory()) {
            throw guard.check.refusal(guard.target, info(), refusal.text());
        }
        Deadline.pause(RETRY_MS);
    }

    private boolean mayFreeMemory() throws IOException {
        if (trainingEnd == null) {
            trainingEnd = Deadline.inSeconds(TRAINING_END_SECONDS);
        }
        if (trainingBegin == null || "1".equals(Replies.texts(connection.call("COMPRESSION", "STATUS")).get("running"))) {
            trainingBegin = Deadline.inSeconds(TRAINING_BEGIN_SECONDS);
        }
        return !trainingBegin.passed() && !trainingEnd.passed();
    }

    /**
     * Sends a batch, and again those of its requests that did not fit. Returns the replies in the order of the requests.
     *
     * @param bytes as for {@link #beforeBatch}
     */
    public List<Frame> callAll(List<Object[]> requests, long bytes) throws IOException {
        if (bytes > 0) {
            beforeBatch(bytes);
        }
        List<Frame> replies = new ArrayList<>(connection.callAll(requests));
        for (int index : IntStream.range(0, replies.size()).filter(i -> isRefusal(replies.get(i))).toArray()) {
            // the first attempt needs no pause if the target has just taken another key
            replies.set(index, connection.callAll(requests.subList(index, index + 1)).getFirst());
            while (isRefusal(replies.get(index))) {
                awaitMemory(replies.get(index));
                replies.set(index, connection.callAll(requests.subList(index, index + 1)).getFirst());
            }
        }
        return replies;
    }

    private InfoText info() throws IOException {
        return InfoText.parse(connection.text("INFO"));
    }
}
