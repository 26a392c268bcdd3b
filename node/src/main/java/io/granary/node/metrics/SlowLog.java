package io.granary.node.metrics;

import io.granary.node.acl.Redaction;
import io.granary.resp.Request;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;

/**
 * The latest calls that took too long, newest first. COMMANDLOG has two more logs of this kind, of calls with large requests and with
 * large replies.
 */
public final class SlowLog {

    private static final int ARGUMENTS_MAX = 32;
    private static final int ARGUMENT_BYTES_MAX = 128;

    /** The highest memory of all entries together, whatever {@code slowlog-max-len} is. */
    static final long BYTES_MAX = 16 * 1024 * 1024;

    /** The approximate memory of an entry, and of each argument, beside its bytes. */
    private static final int OVERHEAD_BYTES = 64;

    private final Deque<Entry> entries = new ArrayDeque<>();
    private long bytes;
    private long nextId;

    /**
     * One call.
     *
     * @param unixSeconds when it ended
     * @param value the duration in microseconds, or the size in bytes
     * @param arguments at most 32 of them, each of at most 128 bytes, as Redis cuts them
     */
    public record Entry(
            long id, long unixSeconds, long value, List<byte[]> arguments, String address, String clientName) {

        /** What it takes on the heap, about. */
        long bytes() {
            long sum = 2 * OVERHEAD_BYTES + address.length() + clientName.length();
            for (byte[] argument : arguments) {
                sum += OVERHEAD_BYTES + argument.length;
            }
            return sum;
        }
    }

    /** Adds a call; arguments whose index is in {@code secret} are hidden. */
    public void add(
            Request request, BitSet secret, long unixSeconds, long value, String address, String clientName,
            long lengthMax) {
        add(arguments(request, secret), unixSeconds, value, address, clientName, lengthMax);
    }

    /** Adds a call whose {@link #arguments} were copied before. */
    public synchronized void add(List<byte[]> arguments, long unixSeconds, long value, String address, String clientName, long lengthMax) {
        if (lengthMax <= 0) {
            return;
        }
        Entry added = new Entry(nextId++, unixSeconds, value, arguments, address, clientName);
        entries.addFirst(added);
        bytes += added.bytes();
        while (entries.size() > lengthMax || bytes > BYTES_MAX) {
            bytes -= entries.removeLast().bytes();
        }
    }

    /** Copies the arguments as an entry shows them. */
    public static List<byte[]> arguments(Request request, BitSet secret) {
        int count = request.count();
        int shown = Math.min(count, ARGUMENTS_MAX);
        List<byte[]> arguments = new ArrayList<>(shown);
        for (int i = 0; i < shown; i++) {
            if (count > shown && i == shown - 1) {
                arguments.add(("... (" + (count - shown + 1) + " more arguments)").getBytes(StandardCharsets.US_ASCII));
            } else {
                arguments.add(secret.get(i) ? Redaction.text() : shortened(request, i));
            }
        }
        return arguments;
    }

    private static byte[] shortened(Request request, int i) {
        int more = request.length(i) - ARGUMENT_BYTES_MAX;
        return more <= 0 ? request.toBytes(i) : (request.toText(i, ARGUMENT_BYTES_MAX) + "... (" + more + " more bytes)")
                .getBytes(StandardCharsets.ISO_8859_1);
    }

    /** The newest entries, at most {@code count}, all when negative. */
    public synchronized List<Entry> newest(long count) {
        return entries.stream().limit(count < 0 ? Long.MAX_VALUE : count).toList();
    }

    public synchronized int size() {
        return entries.size();
    }

    public synchronized void clear() {
        entries.clear();
        bytes = 0;
    }
}
