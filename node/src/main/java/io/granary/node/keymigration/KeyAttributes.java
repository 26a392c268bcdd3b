package io.granary.node.keymigration;

import static io.granary.node.config.Latin1.bytes;

import io.granary.resp.RequestEncoder;
import io.granary.slots.command.Errors;
import io.granary.slots.keyspace.CollectionLimit;
import io.granary.slots.keyspace.DamagedKeys;
import io.granary.slots.keyspace.SlotStore;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What BLESS and LIMIT have set for a key. The payload of RESTORE has no room for it, so these commands follow. They must wait for the
 * reply to RESTORE: if that fails, they would change another key of this name.
 *
 * @param expiryMs when the key expires at the source; negative if it does not
 * @param asking whether the target may still import the slot
 */
record KeyAttributes(byte[] key, List<byte[]> requests, long expiryMs, boolean asking) {

    /** The beginnings of the errors of a target that cannot store attributes, because it or one of its replicas is Redis or Valkey. */
    private static final List<String> UNSUPPORTED = List.of("ERR unknown command", "ERR This command needs feature level");

    /** Returns null if the key has no attributes. The caller holds the lock of the slot. */
    static @Nullable KeyAttributes of(byte[] key, SlotStore store, long record, boolean asking) {
        List<byte[]> requests = new ArrayList<>();
        if (store.notes().isBlessed(record)) {
            requests.add(RequestEncoder.encode(bytes("BLESS"), bytes("SET"), key, bytes("NO-EVICT")));
        }
        CollectionLimit limit = store.notes().limit(record);
        if (limit != null) {
            requests.add(RequestEncoder.encode(bytes("LIMIT"), key, bytes(limit.word()), bytes(Long.toString(limit.most()))));
        }
        return requests.isEmpty() ? null : new KeyAttributes(key, requests, store.expiry(record), asking);
    }

    void write(TargetConnection target, long timeoutMs) throws TransferException {
        for (byte[] request : requests) {
            if (asking) {
                target.write(MemorySegment.ofArray(RequestEncoder.encode("ASKING")), timeoutMs);
            }
            target.write(MemorySegment.ofArray(request), timeoutMs);
        }
    }

    /** Reads the replies to {@link #write}. Returns the first error of the target, or null. */
    @Nullable String readRefusal(TargetConnection target, long timeoutMs) throws TransferException {
        String refusal = null;
        for (int i = 0; i < requests.size(); i++) {
            if (asking) {
                // a target without cluster mode refuses ASKING, and does not need it
                target.readLine(timeoutMs);
            }
            String line = target.readLine(timeoutMs);
            if (refusal == null && line.startsWith("-")) {
                refusal = line.substring(1);
            }
        }
        return refusal;
    }

    /** Whether the target will never take the attributes that it has refused with this error. */
    static boolean areUnsupported(String refusal) {
        return UNSUPPORTED.stream().anyMatch(refusal::startsWith);
    }

    /** Deletes the copy of the key at the target, which has no unread replies. Returns whether it is gone. */
    boolean withdraw(TargetConnection target, long timeoutMs) throws TransferException {
        KeyAttributes removal = new KeyAttributes(key, List.of(RequestEncoder.encode(bytes("DEL"), key)), expiryMs, asking);
        removal.write(target, timeoutMs);
        target.flush(timeoutMs);
        return removal.readRefusal(target, timeoutMs) == null;
    }

    /** The error for a key whose attributes the target does not support. */
    TransferException unsupported() {
        return TransferException.of(Errors.err("the key " + DamagedKeys.shown(MemorySegment.ofArray(key), 0, key.length)
                + " stays here, because the target or one of its replicas lacks BLESS or LIMIT. "
                + "To move it without them, run BLESS CLEAR key NO-EVICT and LIMIT key NONE first"));
    }

    /** Whether the key has expired, so that the target may no longer have it. */
    boolean hasExpired(long nowMs) {
        return expiryMs >= 0 && expiryMs <= nowMs;
    }
}
