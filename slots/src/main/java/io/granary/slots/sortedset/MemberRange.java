package io.granary.slots.sortedset;

import static io.granary.resp.Segments.getByte;

import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.SlotCall;
import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.DoubleParser;
import io.granary.slots.packed.PackedElement;

/** A range of members in a sorted set, from two arguments of a command. */
sealed interface MemberRange {

    /** A range of ranks, from {@code from} up to the one before {@code end}. */
    record Ranks(long from, long end) {

        long count() {
            return end - from;
        }
    }

    /** The ranks of the members of a set that are in this range. */
    Ranks in(SortedSetValue set);

    // -- by rank

    /** A range of ranks. Negative ranks count from the end. */
    record ByRank(long start, long stop) implements MemberRange {

        static ByRank of(Request request, int startArg, int stopArg) {
            return new ByRank(Arguments.integer(request, startArg), Arguments.integer(request, stopArg));
        }

        @Override
        public Ranks in(SortedSetValue set) {
            long size = set.size();
            long from = Math.max(0, start < 0 ? start + size : start);
            long last = Math.min(size - 1, stop < 0 ? stop + size : stop);
            return from > last ? new Ranks(0, 0) : new Ranks(from, last + 1);
        }
    }

    // -- by score

    /** A range of scores between two bounds. Each bound may be excluded. */
    record ByScore(double min, boolean withoutMin, double max, boolean withoutMax) implements MemberRange {

        private static final CommandException REFUSAL = Errors.err("min or max is not a float");

        static ByScore of(Request request, int minArg, int maxArg) {
            return new ByScore(bound(request, minArg), isOpen(request, minArg), bound(request, maxArg), isOpen(request, maxArg));
        }

        private static boolean isOpen(Request request, int arg) {
            return request.length(arg) > 0 && request.at(arg, 0) == '(';
        }

        /** Parses a bound. An empty text is 0, as for strtod. */
        private static double bound(Request request, int arg) {
            int skipped = isOpen(request, arg) ? 1 : 0;
            int length = request.length(arg) - skipped;
            double bound = length == 0 ? 0 : DoubleParser.parse(request.bytes(), (long) request.offset(arg) + skipped, length);
            if (Double.isNaN(bound)) {
                throw REFUSAL;
            }
            return bound;
        }

        @Override
        public Ranks in(SortedSetValue set) {
            long from = set.countBelow(min, withoutMin);
            return new Ranks(from, Math.max(from, set.countBelow(max, !withoutMax)));
        }
    }

    // -- by member

    /**
     * A range of members between two others. It is well defined only if the order of the scores is also that of the members. Otherwise a
     * small set answers as a listpack of Redis does. The answer of a skiplist is random there.
     *
     * @param walkedMax the most members of such a small set
     */
    record ByMember(Request request, int minArg, int maxArg, boolean descending, long walkedMax) implements MemberRange {

        private static final CommandException REFUSAL = Errors.err("min or max not valid string range item");

        static ByMember of(SlotCall call, int minArg, int maxArg, boolean descending) {
            Request request = call.request();
            check(request, minArg);
            check(request, maxArg);
            return new ByMember(request, minArg, maxArg, descending, call.settings().limits().sortedSetEntries());
        }

        private static void check(Request request, int arg) {
            int length = request.length(arg);
            int first = length == 0 ? 0 : getByte(request.bytes(), request.offset(arg));
            if (first != '(' && first != '[' && (length != 1 || (first != '+' && first != '-'))) {
                throw REFUSAL;
            }
        }

        @Override
        public Ranks in(SortedSetValue set) {
            if (!set.hasOneScore() && set.size() <= walkedMax) {
                return walk(set);
            }
            long from = countBelow(set, minArg, '(');
            return new Ranks(from, Math.max(from, countBelow(set, maxArg, '[')));
        }

        /** The members from the first one that has reached the near bound, until one has passed the far bound. */
        private Ranks walk(SortedSetValue set) {
            long size = set.size();
            long skipped = 0;
            long count = 0;
            boolean reached = false;
            boolean passed = false;
            for (SortedSetCursor cursor = set.cursor(descending ? size - 1 : 0, size, descending); cursor.next(); ) {
                boolean fromMin = !isBelow(cursor.member(), minArg, '(');
                boolean upToMax = isBelow(cursor.member(), maxArg, '[');
                reached = descending ? upToMax : fromMin;
                passed |= !(descending ? fromMin : upToMax);
                if (count == 0 && !reached) {
                    skipped++;
                } else if (!passed) {
                    count++;
                }
            }
            // Redis finds nothing if the last member has not reached the near bound.
            long from = descending ? size - skipped - count : skipped;
            return new Ranks(from, reached ? from + count : from);
        }

        private boolean isBelow(PackedElement member, int arg, char orEqual) {
            return switch (request.at(arg, 0)) {
                case '-' -> false;
                case '+' -> true;
                default -> Layouts.compare(member.bytes(), member.offset(), member.length(),
                        request.bytes(), request.offset(arg) + 1L, request.length(arg) - 1) < (request.at(arg, 0) == orEqual ? 1 : 0);
            };
        }

        /** The number of members below a bound. Members that are equal to the bound count if the argument begins with {@code orEqual}. */
        private long countBelow(SortedSetValue set, int arg, char orEqual) {
            return switch (request.at(arg, 0)) {
                case '-' -> 0;
                case '+' -> set.size();
                default -> set.countBelow(
                        request.bytes(), request.offset(arg) + 1L, request.length(arg) - 1, request.at(arg, 0) == orEqual);
            };
        }
    }
}
