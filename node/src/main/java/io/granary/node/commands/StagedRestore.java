package io.granary.node.commands;

import io.granary.persistence.rdb.RestoreParts;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.SlotTags;
import io.granary.slots.command.Errors;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Has the effect of one RESTORE for a value that travels {@linkplain RestoreParts in parts}. They go to a temporary key, so clients and
 * interruptions never see a truncated value under the real key.
 */
public final class StagedRestore {
    private static final SlotTags TAGS = new SlotTags();

    /** Runs a request at the owner of the key. */
    public interface Owner {
        Frame call(List<MemorySegment> request) throws IOException;
    }

    /** Writes the parts of the value for a key. */
    public interface Value {
        void write(byte[] key, RestoreParts.Receiver receiver) throws IOException;
    }

    private final Owner owner;
    private @Nullable Frame refusal;

    private StagedRestore(Owner owner) {
        this.owner = owner;
    }

    /**
     * The temporary key is in the same slot. Unless a brace without a tag prevents that, it has the real key as its prefix, and so usually
     * the same memory group and permissions.
     */
    public static byte[] temporaryKey(byte[] key) {
        String name = new String(key, StandardCharsets.ISO_8859_1);
        String mark = "__granary:parts{" + TAGS.of(Slot.of(key)) + "}";
        byte[] extended = (name + mark).getBytes(StandardCharsets.ISO_8859_1);
        return Slot.of(extended) == Slot.of(key) ? extended : (mark + name).getBytes(StandardCharsets.ISO_8859_1);
    }

    /**
     * Returns the first error reply, or another frame after a success.
     *
     * @param expiryMs unix time; negative for none
     */
    public static Frame run(byte[] key, Value value, long expiryMs, boolean replace, Owner owner) throws IOException {
        StagedRestore restore = new StagedRestore(owner);
        byte[] temporary = temporaryKey(key);
        try (Closeable _ = () -> owner.call(RestoreParts.request("UNLINK", temporary))) {
            return restore.store(key, temporary, value, expiryMs, replace) ? new Frame.IntegerFrame(1)
                    : new Frame.ErrorFrame(Errors.BUSY_KEY.text());
        } catch (IOException failure) {
            if (restore.refusal == null) {
                throw failure;
            }
            return restore.refusal;
        }
    }

    /** Returns false if the key exists and must stay. */
    private boolean store(byte[] key, byte[] temporary, Value value, long expiryMs, boolean replace) throws IOException {
        if (!replace && affirms("EXISTS", key)) {
            return false;
        }
        value.write(temporary, this::require);
        if (expiryMs >= 0) {
            // A value that expires now makes the rename fail, as an evicted one does. The next attempt skips it.
            require(RestoreParts.request("PEXPIREAT", temporary, expiryMs));
        }
        return affirms(replace ? "RENAME" : "RENAMENX", temporary, key);
    }

    private boolean affirms(Object... words) throws IOException {
        return !require(RestoreParts.request(words)).text().equals("0");
    }

    private Frame require(List<MemorySegment> request) throws IOException {
        Frame reply = owner.call(request);
        if (reply.isError()) {
            refusal = reply;
            throw new IOException(reply.text());
        }
        return reply;
    }
}
