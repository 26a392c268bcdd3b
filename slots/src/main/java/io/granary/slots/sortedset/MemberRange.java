package io.granary.slots.sortedset;

import static io.granary.resp.Segments.getByte;

import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.packed.DoubleParser;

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

    /** A range of members between two others. All members of the set must have the same score. */
    record ByMember(Request request, int minArg, int maxArg) implements MemberRange {

        private static final CommandException REFUSAL = Errors.err("min or max not valid string range item");

        static ByMember of(Request request, int minArg, int maxArg) {
            check(request, minArg);
            check(request, maxArg);
            return new ByMember(request, minArg, maxArg);
        }

        private static void check(Request request, int arg) {
            int length = request.length(arg);
            int first = length == 0 ? 0 : getByte(request.bytes(), request.offset(arg));
            if (first != '(' && first != '[' && (length != 1 || first != '+' && first != '-')) {
                throw REFUSAL;
            }
        }

        @Override
        public Ranks in(SortedSetValue set) {
            long from = countBelow(set, minArg, '(');
            return new Ranks(from, Math.max(from, countBelow(set, maxArg, '[')));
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
