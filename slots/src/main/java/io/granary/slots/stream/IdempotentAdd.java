package io.granary.slots.stream;

import io.granary.resp.Request;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.memory.Layouts;
import io.granary.slots.memory.MemoryExhaustedException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import org.jspecify.annotations.Nullable;

/** XADD with IDMP or IDMPAUTO: finds out whether the producer repeats an entry, and keeps the idempotent ID of a new one. */
final class IdempotentAdd {

    private static final int KEY = 1;
    private static final int DERIVED_BYTES = 16;

    private final SlotCall call;
    private final int producerArg;
    private final MemorySegment id;
    private final long idOffset;
    private final int idLength;
    private boolean kept;

    IdempotentAdd(SlotCall call, TrimOptions options) {
        call.require(FeatureLevel.V0_7_0);
        this.call = call;
        producerArg = options.producerArg();
        Request request = call.request();
        int idArg = options.idempotentIdArg();
        id = idArg > 0 ? request.bytes() : Layouts.nativeCopy(derived(request, options.idArg() + 1));
        idOffset = idArg > 0 ? request.offset(idArg) : 0;
        idLength = idArg > 0 ? request.length(idArg) : DERIVED_BYTES;
    }

    /** An idempotent ID that depends on the fields and values, but not on their order. */
    private static byte[] derived(Request request, int firstField) {
        byte[] sum = new byte[DERIVED_BYTES];
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            for (int i = firstField; i + 1 < request.count(); i += 2) {
                byte[] length = new byte[Integer.BYTES];
                MemorySegment.ofArray(length).set(ValueLayout.JAVA_INT_UNALIGNED, 0, request.length(i));
                digest.update(length);
                digest.update(request.toBytes(i));
                byte[] pair = digest.digest(request.toBytes(i + 1));
                for (int b = 0; b < sum.length; b++) {
                    sum[b] += pair[b];
                }
            }
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("each Java has SHA-256", e);
        }
        return sum;
    }

    /** Whether the producer has already added the entry. Then this replies the ID of that entry. */
    boolean isRepeated(@Nullable StreamValue stream, boolean generated) {
        if (call.settings().streamed()) {
            // A master sends the ID of a new entry. Without one, it has found the entry, and nothing changes.
            if (generated) {
                call.reply().ok();
            }
            return generated;
        }
        if (stream == null) {
            return false;
        }
        Request request = call.request();
        IdempotentIds ids = new IdempotentIds(stream);
        StreamId entry = ids.find(
                request.bytes(), request.offset(producerArg), request.length(producerArg), id, idOffset, idLength, call.nowMs());
        if (entry == null) {
            return false;
        }
        ids.countDuplicate();
        StreamReply.id(call, entry);
        // as in Redis, this fails transactions that watch the key
        call.changed(KEY, null);
        call.repeatNothing();
        return true;
    }

    /** Keeps the idempotent ID of a new entry. Without memory for it, the entry stays, and a repetition would be added again. */
    void keep(StreamValue stream, StreamId entry) {
        Request request = call.request();
        call.store().encoding(stream.record(), Encoding.STREAM_IDEMPOTENT.code);
        try {
            new IdempotentIds(stream).add(
                    request.bytes(), request.offset(producerArg), request.length(producerArg), id, idOffset, idLength, entry,
                    call.nowMs());
            kept = true;
        } catch (MemoryExhaustedException _) {
            kept = false;
        }
    }

    /** Replicates the idempotent ID after the entry. */
    void repeat(StreamId entry) {
        if (kept && call.recording()) {
            call.rewrite(5).arg("XIDMPRECORD").arg(call.request(), KEY).arg(call.request(), producerArg)
                    .arg(id, idOffset, idLength).arg(entry.toString());
        }
    }
}
