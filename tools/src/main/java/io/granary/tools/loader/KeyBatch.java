package io.granary.tools.loader;

import io.granary.node.commands.PayloadDigest;
import io.granary.persistence.rdb.DumpPayload;
import io.granary.persistence.rdb.RdbException;
import io.granary.persistence.rdb.RdbValue;
import io.granary.resp.Frame;
import io.granary.resp.Frame.ErrorFrame;
import io.granary.slots.packed.NativeBytes;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.ErrorText;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.TargetMemory;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One connection of a {@link KeyLoader}, and the keys that wait for it or for their replies. The attributes of a key are sent when the node
 * has taken its value: otherwise they would change a key that the cluster had before.
 */
final class KeyBatch implements AutoCloseable {

    private static final int KEYS_MAX = 512;
    /** Every node accepts arguments of this length. A longer payload is sent at once, and not copied. */
    private static final long BYTES_MAX = 1 << 20;
    /** About what a server needs for a key beside its name and its value. */
    private static final int KEY_BYTES = 24;

    /** A key with the place of its payload in {@link #payloads}. */
    private record Entry(LoadedKey key, long offset, long length) {}

    private final Connection connection;
    private final Address node;
    private final DumpPayload.Receiver receiver;
    private final TargetMemory memory;
    private final KeyLoader.Listener listener;
    private final List<Entry> entries = new ArrayList<>();
    private final NativeBytes payloads = new NativeBytes();
    /** The keys whose values the node has, and whose attributes have not been sent. */
    private final List<LoadedKey> stored = new ArrayList<>();
    private long memoryBytes;
    private boolean sent;
    /** 0 until it is needed. */
    private long argumentBytesMax;
    /** Null until it is needed. */
    private @Nullable PayloadDigest digest;

    KeyBatch(Connection connection, NodeReport owner, TargetMemory memory, KeyLoader.Listener listener) {
        this.connection = connection;
        node = owner.address();
        receiver = DumpPayload.Receiver.of(owner.version());
        this.memory = memory;
        this.listener = listener;
    }

    Address node() {
        return node;
    }

    DumpPayload.Receiver receiver() {
        return receiver;
    }

    boolean needsSizes() {
        return memory.needsSizes();
    }

    boolean isFull() {
        return entries.size() >= KEYS_MAX || memoryBytes >= BYTES_MAX;
    }

    void add(LoadedKey key, MemorySegment payload) throws IOException {
        long bytes = Math.max(key.memoryBytes(), KEY_BYTES + key.name().length + payload.byteSize());
        if (payload.byteSize() <= BYTES_MAX) {
            entries.add(new Entry(key, payloads.length(), payload.byteSize()));
            payloads.append(payload, 0, payload.byteSize());
            memoryBytes += bytes;
            return;
        }
        finish();
        if (argumentBytesMax == 0) {
            argumentBytesMax = connection.argumentBytesMax();
        }
        if (payload.byteSize() > argumentBytesMax) {
            // the node would close the connection
            listener.tooLong(key);
        } else {
            sendAlone(key, payload, bytes);
        }
    }

    private void sendAlone(LoadedKey key, MemorySegment payload, long bytes) throws IOException {
        judge(key, memory.callAll(List.<Object[]>of(key.restore(payload)), bytes).getFirst(), payload);
    }

    /**
     * Sends a long list or stream. Returns false if the node takes no parts.
     *
     * @param payload that of the value, if there is one
     */
    boolean sendInParts(LoadedKey key, RdbValue value, @Nullable MemorySegment payload) throws IOException {
        finish();
        PartSender parts = new PartSender(connection, memory);
        if (!parts.isAccepted()) {
            return false;
        }
        judge(key, parts.send(key.name(), value, key.expiryMs(), key.replaces()), payload);
        return true;
    }

    /** Sends the waiting keys, and does not wait for the replies. The batch takes no key until {@link #finish}. */
    void send() throws IOException {
        if (!sent && !entries.isEmpty()) {
            memory.beforeBatch(memoryBytes);
            for (Entry entry : entries) {
                connection.queue(entry.key.restore(payload(entry)));
            }
            connection.flush();
            sent = true;
        }
    }

    private MemorySegment payload(Entry entry) {
        return payloads.segment().asSlice(entry.offset, entry.length);
    }

    /** Completes all keys, and leaves the batch empty. */
    void finish() throws IOException {
        send();
        List<Frame> replies = connection.answers(entries.size());
        List<Entry> unfitting = new ArrayList<>();
        for (int i = 0; i < replies.size(); i++) {
            Entry entry = entries.get(i);
            if (memory.isRefusal(replies.get(i))) {
                unfitting.add(entry);
            } else {
                judge(entry.key, replies.get(i), payload(entry));
            }
        }
        complete();
        for (Entry entry : unfitting) {
            sendAlone(entry.key, payload(entry), 0);
            complete();
        }
        entries.clear();
        payloads.clear();
        memoryBytes = 0;
        sent = false;
        listener.batchEnded();
    }

    private void judge(LoadedKey key, Frame reply, @Nullable MemorySegment payload) throws IOException {
        if (!(reply instanceof ErrorFrame error)) {
            stored.add(key);
        } else if (!error.code().equals("BUSYKEY")) {
            listener.refused(key, error);
        } else if (listener.accepts(key, () -> payload != null && isPresent(key, payload))) {
            stored.add(key);
        }
    }

    private boolean isPresent(LoadedKey key, MemorySegment payload) throws IOException {
        PayloadDigest digests = digest == null ? new PayloadDigest() : digest;
        digest = digests;
        connection.send("DUMP", key.name());
        try (NativeBytes present = new NativeBytes()) {
            return connection.readString(present)
                    && digests.of(present.segment(), present.length()).equals(digests.of(payload, payload.byteSize()));
        } catch (ErrorReply refused) {
            throw TargetNodes.failure(node, refused);
        } catch (RdbException _) {
            // a type that this version does not know
            return false;
        }
    }

    /** Sends the attributes of the stored keys, and reports their arrival. */
    private void complete() throws IOException {
        List<Object[]> commands = new ArrayList<>();
        stored.forEach(key -> commands.addAll(key.attributes().values()));
        Iterator<Frame> replies = connection.callAll(commands).iterator();
        for (LoadedKey key : stored) {
            boolean whole = true;
            for (SideState attribute : key.attributes().keySet()) {
                if (replies.next() instanceof ErrorFrame error && !hasExpired(key, error)) {
                    whole &= listener.goesWithout(key, attribute, error);
                }
            }
            if (whole) {
                listener.arrived(key);
            }
        }
        stored.clear();
    }

    private static boolean hasExpired(LoadedKey key, ErrorFrame error) {
        return key.expiryMs() != LoadedKey.NONE && ErrorText.NO_SUCH_KEY.isIn(error.message());
    }

    @Override
    public void close() throws IOException {
        if (digest != null) {
            digest.close();
        }
        payloads.close();
        connection.close();
    }
}
