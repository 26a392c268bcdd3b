package io.granary.slots.hash;

import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.RO;

import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.ElementScan;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.RandomRanks;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.PackedElement;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** HRANDFIELD and HSCAN: random fields of a hash, and iteration. */
public final class HashRandomCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.HASH,
        Command.of("HRANDFIELD", "key [count [WITHVALUES]]", HashRandomCommands::hrandfield)
                .doc("6.2.0", "O(N) where N is the number of fields returned", "Returns random fields of a hash.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .tips("nondeterministic_output"),
        Command.of("HSCAN", "key cursor [MATCH pattern] [COUNT count] [NOVALUES]", HashRandomCommands::hscan)
                .doc("2.8.0", "O(1) for every call. O(N) for a complete iteration, including enough command calls for the "
                        + "cursor to return back to 0. N is the number of elements inside the collection.",
                        "Iterates over the fields and values of a hash.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .tips("nondeterministic_output"));

    private HashRandomCommands() {}

    // -- HRANDFIELD

    private static void hrandfield(SlotCall call) {
        if (call.argc() == 2) {
            HashValue hash = withoutExpired(call);
            if (hash == null) {
                call.reply().nullBulk();
            } else {
                new Sample(call, hash, false).replyAny();
            }
            return;
        }
        long count = Arguments.signedCount(call.request(), 2);
        if (call.argc() > 4 || (call.argc() == 4 && !call.is(3, "WITHVALUES"))) {
            throw Errors.SYNTAX;
        }
        boolean withValues = call.argc() == 4;
        if (withValues && Math.abs(count) > Long.MAX_VALUE / 2) {
            throw Errors.OUT_OF_RANGE;
        }
        replyMany(call, count, withValues);
    }

    /**
     * Removes the expired fields of the key's hash, and returns the hash. Returns null if the key does not exist, or if the
     * hash has no fields that a client may see.
     */
    private static @Nullable HashValue withoutExpired(SlotCall call) {
        HashValue hash = HashValue.toRead(call, 1);
        return hash == null || HashFields.FAMILY.removeExpired(call, 1, hash) || live(call, hash) == 0 ? null : hash;
    }

    private static void replyMany(SlotCall call, long count, boolean withValues) {
        HashValue hash = withoutExpired(call);
        if (hash == null || count == 0) {
            call.reply().array(0);
            return;
        }
        long live = live(call, hash);
        long replied = count < 0 ? -count : Math.min(count, live);
        call.reply().array(withValues && !call.reply().resp3() ? replied * 2 : replied);
        Sample sample = new Sample(call, hash, withValues);
        if (count < 0) {
            for (long i = 0; i < replied; i++) {
                sample.replyAny();
            }
        } else if (replied == live) {
            for (long i = 0; i < live; i++) {
                sample.replyNext(i);
            }
        } else {
            boolean searches = hash.isLarge() && live == hash.size() && RandomRanks.areFew(live, replied);
            RandomRanks.forEach(call.random(), live, replied, searches ? sample::replyAt : sample::replyNext);
        }
    }

    /**
     * The number of fields that have not expired. On a replica, for example, a hash may contain expired fields, because only
     * the primary removes them.
     */
    private static long live(SlotCall call, HashValue hash) {
        if (!hash.mayHaveExpired(call.nowMs())) {
            return hash.size();
        }
        long live = 0;
        HashCursor cursor = hash.cursor();
        while (cursor.next()) {
            live += call.isPast(cursor.expiryMs()) ? 0 : 1;
        }
        return live;
    }

    /** Replies fields of a hash that has at least one unexpired field. */
    private static final class Sample {

        private final SlotCall call;
        private final HashValue hash;
        private final boolean withValues;
        private final PackedElement field = new PackedElement();
        /** The cursor that finds fields by their number. It is created when it is first needed. */
        private @Nullable HashCursor cursor;
        private long next;

        Sample(SlotCall call, HashValue hash, boolean withValues) {
            this.call = call;
            this.hash = hash;
            this.withValues = withValues;
        }

        /** Replies a random field. */
        void replyAny() {
            do {
                hash.at(call.random().nextLong(hash.size()), field);
            } while (call.isPast(hash.expiryMs()));
            reply(field, hash.value());
        }

        void replyAt(long rank) {
            hash.at(rank, field);
            reply(field, hash.value());
        }

        /** Replies the field with this number, counted without expired fields. Each call needs a higher number than the one before. */
        void replyNext(long rank) {
            HashCursor fields = cursor;
            if (fields == null) {
                fields = hash.cursor();
                cursor = fields;
            }
            while (next <= rank && fields.next()) {
                next += call.isPast(fields.expiryMs()) ? 0 : 1;
            }
            reply(fields.field(), fields.value());
        }

        /** Replies a field, and its value if requested. In RESP3, the two are a separate array. */
        private void reply(PackedElement name, PackedElement value) {
            if (withValues && call.reply().resp3()) {
                call.reply().array(2);
            }
            name.reply(call.reply());
            if (withValues) {
                value.reply(call.reply());
            }
        }
    }

    // -- HSCAN

    private static void hscan(SlotCall call) {
        ElementScan scan = ElementScan.of(call, ValueType.HASH);
        HashValue hash = HashValue.toRead(call, 1);
        scan.begin(hash != null);
        scan.end(hash == null ? 0 : hash.scan(scan.cursor(), scan.count(), (field, value, expiryMs) -> {
            if (call.isPast(expiryMs) || !scan.matches(field.bytes(), field.offset(), field.length())) {
                return;
            }
            field.reply(call.reply());
            if (!scan.noValues()) {
                value.reply(call.reply());
            }
            scan.replied(scan.noValues() ? 1 : 2);
        }));
    }
}
