package io.granary.node.features.following.link;

import io.granary.resp.Request;
import io.granary.resp.RequestWriter;
import io.granary.slots.keyspace.CollectionLimit;
import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;
import java.util.List;

/** Writes requests into native memory. */
final class Requests {

    private Requests() {}

    /** Begins a request with this many arguments, including the name. The caller adds the other arguments. */
    static RequestWriter<RuntimeException> begin(NativeBytes out, String name, int words) {
        RequestWriter<RuntimeException> writer = new RequestWriter<>(bytes -> out.append(bytes, 0, bytes.byteSize()));
        writer.begin(words, name);
        return writer;
    }

    /** An argument of another request. */
    static MemorySegment argument(Request request, int index) {
        return request.bytes().asSlice(request.offset(index), request.length(index));
    }

    static void write(NativeBytes out, List<MemorySegment> request) {
        RequestWriter<RuntimeException> writer = new RequestWriter<>(bytes -> out.append(bytes, 0, bytes.byteSize()));
        writer.begin(request.size());
        request.forEach(writer::argument);
    }

    static void select(NativeBytes out, int database) {
        begin(out, "SELECT", 2).argument(database);
    }

    /**
     * A RESTORE that replaces the value of a key.
     *
     * @param payload as DUMP gives it
     * @param expiryMs since 1970; negative without an expiry
     */
    static void restore(NativeBytes out, MemorySegment key, MemorySegment payload, long expiryMs, String... options) {
        boolean expires = expiryMs >= 0;
        RequestWriter<RuntimeException> restore = begin(out, "RESTORE", (expires ? 6 : 5) + options.length);
        restore.argument(key);
        // a time of 0 would stand for no expiry
        restore.argument(expires ? Math.max(1, expiryMs) : 0);
        restore.argument(payload);
        restore.argument("REPLACE");
        if (expires) {
            restore.argument("ABSTTL");
        }
        for (String option : options) {
            restore.argument(option);
        }
    }

    /** Protects a key from eviction. The payload of RESTORE does not say this. */
    static void bless(NativeBytes out, MemorySegment key) {
        RequestWriter<RuntimeException> bless = begin(out, "BLESS", 4);
        bless.argument("SET");
        bless.argument(key);
        bless.argument("NO-EVICT");
    }

    /** Limits a collection. The payload of RESTORE does not say this either. */
    static void limit(NativeBytes out, MemorySegment key, CollectionLimit limit) {
        RequestWriter<RuntimeException> request = begin(out, "LIMIT", 4);
        request.argument(key);
        request.argument(limit.word());
        request.argument(limit.most());
    }
}
