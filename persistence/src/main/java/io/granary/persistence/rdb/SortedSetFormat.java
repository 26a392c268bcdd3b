package io.granary.persistence.rdb;

import io.granary.slots.command.ElementExpiry;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.DoubleParser;
import io.granary.slots.packed.IntegerText;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.packed.PackedScore;
import io.granary.slots.tree.ValueHead;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import org.jspecify.annotations.Nullable;

/**
 * The formats of sorted sets in an RDB: member by member from the highest score down, or as a listpack in a single string.
 * Before Redis 7, this string was a ziplist. Before Redis 4, scores were written as text.
 *
 * <p>Redis has no format for members that expire. Granary writes such a set with scores as text, and the expiry of a member behind its
 * score: {@code 1.5 1767225600000}. Redis reads the number at the beginning of such a text and ignores the rest. So it loads the
 * set without the expiries.
 */
final class SortedSetFormat extends ValueFormat {

    /** The first RDB version with sorted sets as listpacks. */
    private static final int VERSION_OF_LISTPACKS = 10;

    /** The number of listpack elements for each member: the member and its score. */
    private static final int STEP = 2;

    /** The code for NaN in place of the length, if the score was written as text. */
    private static final int NOT_A_NUMBER = 253;
    private static final int POSITIVE_INFINITY = 254;
    private static final int NEGATIVE_INFINITY = 255;

    /** Stands between the text of a score and the expiry of the member. */
    private static final char EXPIRY_FOLLOWS = ' ';

    SortedSetFormat() {
        super(ValueType.SORTED_SET, RdbFormat.TYPE_SORTED_SET, RdbFormat.TYPE_SORTED_SET_TEXT, RdbFormat.TYPE_SORTED_SET_ZIPLIST,
                RdbFormat.TYPE_SORTED_SET_LISTPACK);
    }

    // -- writing

    @Override
    int rdbType(Encoding encoding, int version) {
        if (encoding.expires()) {
            return RdbFormat.TYPE_SORTED_SET_TEXT;
        }
        return encoding == Encoding.LISTPACK && version >= VERSION_OF_LISTPACKS
                ? RdbFormat.TYPE_SORTED_SET_LISTPACK : RdbFormat.TYPE_SORTED_SET;
    }

    @Override
    void write(int rdbType, Encoding encoding, MemorySegment bytes, long offset, long length, RdbOutput out)
            throws IOException {
        if (rdbType == RdbFormat.TYPE_SORTED_SET_LISTPACK) {
            out.string(bytes, offset, length);
            return;
        }
        out.length(Listpack.count(bytes, offset) / STEP);
        members(rdbType, bytes, offset, out);
    }

    /** Writes the last member first, because Redis inserts members faster in this order. */
    private static void members(int rdbType, MemorySegment bytes, long listpack, RdbOutput out) throws IOException {
        PackedElement member = new PackedElement();
        for (long at = Listpack.end(bytes, listpack); at > Listpack.first(listpack); ) {
            long score = Listpack.previous(bytes, at);
            at = Listpack.previous(bytes, score);
            out.string(member.read(bytes, at));
            if (rdbType == RdbFormat.TYPE_SORTED_SET_TEXT) {
                text(PackedScore.read(bytes, score), PackedScore.expiryMs(bytes, score), out);
            } else {
                out.littleEndianLong(Double.doubleToRawLongBits(PackedScore.read(bytes, score)));
            }
        }
    }

    private static void text(double score, long expiryMs, RdbOutput out) throws IOException {
        PackedScore text = new PackedScore().write(score);
        String expiry = expiryMs < 0 ? "" : EXPIRY_FOLLOWS + Long.toString(expiryMs);
        out.unsignedByte(text.length() + expiry.length());
        out.bytes(text.bytes(), 0, text.length());
        for (int i = 0; i < expiry.length(); i++) {
            out.unsignedByte(expiry.charAt(i));
        }
    }

    @Override
    int rdbType(ValueHead value, int version) {
        return value.expiring() > 0 ? RdbFormat.TYPE_SORTED_SET_TEXT : RdbFormat.TYPE_SORTED_SET;
    }

    @Override
    void part(int rdbType, MemorySegment bytes, RdbOutput out) throws IOException {
        members(rdbType, bytes, 0, out);
    }

    // -- reading

    @Override
    @Nullable RdbEntries entries(int rdbType, RdbInput in) throws IOException {
        if (rdbType != RdbFormat.TYPE_SORTED_SET && rdbType != RdbFormat.TYPE_SORTED_SET_TEXT) {
            return null;
        }
        PackedScore text = new PackedScore();
        return in.entries("a number of members", into -> {
            in.elements(into, 1);
            if (rdbType == RdbFormat.TYPE_SORTED_SET) {
                text.add(number(in, Double.longBitsToDouble(in.littleEndianLong())), into);
            } else {
                scoreAsText(in, text, into);
            }
        });
    }

    /** Sorts the members, which may be in any order in the RDB. */
    @Override
    Encoding whole(int rdbType, RdbInput in, NativeBytes entries) throws IOException {
        EntryOrder.rewrite(entries, SortedSetFormat::writeInOrder);
        return checked(true, in, entries);
    }

    @Override
    Encoding read(int rdbType, RdbInput in, NativeBytes into) throws IOException {
        if (rdbType == RdbFormat.TYPE_SORTED_SET_LISTPACK) {
            in.listpack(into);
        } else {
            readZiplist(in, into);
        }
        return checked(false, in, into);
    }

    private static Encoding checked(boolean inOrder, RdbInput in, NativeBytes members) throws IOException {
        long elements = Listpack.count(members.segment(), 0);
        if (elements == 0 || elements % STEP != 0 || (!inOrder && !isInOrder(members.segment()))
                || !UniqueElements.areUnique(members.segment(), STEP)) {
            throw in.damage("a sorted set is damaged: it is empty, out of order, has a member twice, or lacks a score");
        }
        return Encoding.LISTPACK;
    }

    private static void readZiplist(RdbInput in, NativeBytes into) throws IOException {
        ListpackBuilder members = new ListpackBuilder(into);
        try (NativeBytes old = new NativeBytes()) {
            in.string(old);
            if (!Ziplist.copy(old, members)) {
                throw in.damage("a sorted set is damaged");
            }
        }
        members.end();
    }

    private static double number(RdbInput in, double score) throws IOException {
        if (Double.isNaN(score)) {
            throw in.damage("a score is not a number");
        }
        return score;
    }

    private static void scoreAsText(RdbInput in, PackedScore score, ListpackBuilder into) throws IOException {
        int length = in.unsignedByte();
        if (length == NOT_A_NUMBER || length == POSITIVE_INFINITY || length == NEGATIVE_INFINITY) {
            score.add(number(in, length == NOT_A_NUMBER ? Double.NaN
                    : length == POSITIVE_INFINITY ? Double.POSITIVE_INFINITY : Double.NEGATIVE_INFINITY), into);
            return;
        }
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment text = arena.allocate(NEGATIVE_INFINITY);
            int end = length;
            for (int i = 0; i < length; i++) {
                int character = in.unsignedByte();
                text.set(ValueLayout.JAVA_BYTE, i, (byte) character);
                end = character == EXPIRY_FOLLOWS && end == length ? i : end;
            }
            long expiryMs = -1;
            if (end < length) {
                int digits = length - end - 1;
                if (!IntegerText.is(text, end + 1L, digits) || IntegerText.parse(text, end + 1L, digits) < 0) {
                    throw in.damage("the expiry of a member is no time");
                }
                expiryMs = Math.min(IntegerText.parse(text, end + 1L, digits), ElementExpiry.MS_MAX);
            }
            score.add(number(in, DoubleParser.parse(text, 0, end)), expiryMs, into);
        }
    }

    private static void writeInOrder(MemorySegment gathered, ListpackBuilder members) {
        PackedElement member = new PackedElement();
        PackedElement other = new PackedElement();
        EntryOrder.forEach(gathered, STEP, (one, two) -> {
            int difference = compareScores(PackedScore.ofMember(gathered, one), PackedScore.ofMember(gathered, two));
            return difference != 0 ? difference : compare(member.read(gathered, one), other.read(gathered, two));
        }, place -> members.copy(gathered, place, STEP));
    }

    /** Compares two scores. Zeros are equal even if their signs differ. */
    private static int compareScores(double one, double other) {
        return one < other ? -1 : one > other ? 1 : 0;
    }

    private static int compare(PackedElement one, PackedElement other) {
        return Layouts.compare(one.bytes(), one.offset(), one.length(), other.bytes(), other.offset(), other.length());
    }

    /** Whether every score is a number, and the members are sorted by score and then by their bytes. */
    private static boolean isInOrder(MemorySegment bytes) {
        PackedElement member = new PackedElement();
        PackedElement before = new PackedElement();
        double scoreBefore = Double.NEGATIVE_INFINITY;
        for (long at = Listpack.first(0); !Listpack.isEnd(bytes, at); at = Listpack.skip(bytes, at, STEP)) {
            long element = Listpack.next(bytes, at);
            double score = PackedScore.expires(bytes, element) ? Double.NaN : PackedScore.read(bytes, element);
            boolean first = at == Listpack.first(0);
            member.read(bytes, at);
            if (Double.isNaN(score) || score < scoreBefore
                    || (!first && score == scoreBefore && compare(before, member) >= 0)) {
                return false;
            }
            before.read(bytes, at);
            scoreBefore = score;
        }
        return true;
    }
}
