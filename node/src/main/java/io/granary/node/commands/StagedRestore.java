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
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Has the effect of one RESTORE for a value that travels {@linkplain RestoreParts in parts}. They go to a temporary key, so clients and
 * interruptions never see a truncated value under the real key.
 */
public final class StagedRestore {
    private static final SlotTags TAGS = new SlotTags();
    private static final String MARK = "__granary:parts:";
    private static final Pattern AFFIX = Pattern.compile("^%1$s|%1$s\\z".formatted(MARK + "\\w+\\{\\w+}"));
    /** Removes the temporary key of an interrupted sender. Between two parts, a sender may wait five minutes for a dictionary. */
    private static final int TTL_SECONDS = 600;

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
     *
     * @param sender letters and digits that no concurrent sender has
     */
    public static byte[] temporaryKey(byte[] key, String sender) {
        String name = new String(key, StandardCharsets.ISO_8859_1);
        String mark = MARK + sender + "{" + TAGS.of(Slot.of(key)) + "}";
        byte[] extended = (name + mark).getBytes(StandardCharsets.ISO_8859_1);
        return Slot.of(extended) == Slot.of(key) ? extended : (mark + name).getBytes(StandardCharsets.ISO_8859_1);
    }

    /** The inverse of {@link #temporaryKey}. */
    public static byte[] realKey(byte[] temporary) {
        return AFFIX.matcher(new String(temporary, StandardCharsets.ISO_8859_1)).replaceFirst("").getBytes(StandardCharsets.ISO_8859_1);
    }

    /**
     * Returns the first error reply, or another frame after a success.
     *
     * @param expiryMs unix time; negative for none
     */
    public static Frame run(byte[] key, String sender, Value value, long expiryMs, boolean replace, Owner owner) throws IOException {
        StagedRestore restore = new StagedRestore(owner);
        byte[] temporary = temporaryKey(key, sender);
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
        value.write(temporary, part -> {
            require(part);
            require(RestoreParts.request("EXPIRE", temporary, TTL_SECONDS));
        });
        boolean complete = expiryMs < 0 ? affirms("PERSIST", temporary) : affirms("PEXPIREAT", temporary, expiryMs);
        Frame renamed = owner.call(RestoreParts.request(replace ? "RENAME" : "RENAMENX", temporary, key));
        if (complete && expiryMs >= 0 && renamed.text().equals(Errors.NO_SUCH_KEY.text())) {
            // the value has expired meanwhile, which is a success for RESTORE too
            if (replace) {
                require(RestoreParts.request("UNLINK", key));
            }
            return true;
        }
        return !checked(renamed).text().equals("0");
    }

    private boolean affirms(Object... words) throws IOException {
        return !require(RestoreParts.request(words)).text().equals("0");
    }

    private Frame require(List<MemorySegment> request) throws IOException {
        return checked(owner.call(request));
    }

    private Frame checked(Frame reply) throws IOException {
        if (reply.isError()) {
            refusal = reply;
            throw new IOException(reply.text());
        }
        return reply;
    }
}
