package io.granary.slots.sortedset;

import io.granary.slots.command.Arguments;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.SlotCall;
import io.granary.slots.members.ExpiringMembers;
import io.granary.slots.packed.PackedElement;
import java.util.Arrays;
import java.util.Comparator;

/** The arguments of a union, an intersection or a difference of sets and sorted sets. */
final class SetOperation {

    private static final CommandException NO_WEIGHT = Errors.err("weight value is not a float");

    /** The options that a command accepts. */
    enum Options {
        /** WEIGHTS, AGGREGATE and WITHSCORES. */
        REPLY,
        /** WITHSCORES: the result of a difference has the scores of the first set. */
        REPLY_DIFFERENCE,
        /** WEIGHTS and AGGREGATE. */
        STORE,
        STORE_DIFFERENCE,
        /** LIMIT. */
        COUNT
    }

    private final SlotCall call;
    private final ScoredSource[] sources;
    private ScoreAggregate aggregate = ScoreAggregate.SUM;
    private boolean withScores;
    private long limit;

    /**
     * Reads the arguments from the number of keys on, and looks the keys up.
     *
     * @param name the name of the command for errors
     */
    SetOperation(SlotCall call, String name, int numkeysArg, Options options) {
        this.call = call;
        long keys = call.integerArg(numkeysArg);
        if (keys < 1) {
            throw Errors.err("at least 1 input key is needed for '" + name + "' command");
        }
        if (keys > call.argc() - numkeysArg - 1) {
            throw Errors.SYNTAX;
        }
        sources = new ScoredSource[(int) keys];
        for (int i = 0; i < sources.length; i++) {
            sources[i] = ScoredSource.of(call, numkeysArg + 1 + i);
        }
        int next = numkeysArg + 1 + sources.length;
        while (next < call.argc()) {
            next = readOption(next, options);
        }
    }

    /** Reads an option. Returns the index of the next argument. */
    private int readOption(int arg, Options options) {
        int behind = call.argc() - arg - 1;
        boolean scored = options == Options.REPLY || options == Options.STORE;
        if (scored && behind >= sources.length && call.is(arg, "WEIGHTS")) {
            for (int i = 0; i < sources.length; i++) {
                sources[i].weight = Arguments.decimal(call.request(), arg + 1 + i, NO_WEIGHT);
            }
            return arg + 1 + sources.length;
        }
        if (scored && behind >= 1 && call.is(arg, "AGGREGATE")) {
            aggregate = Arguments.named(call.request(), arg + 1, ScoreAggregate.values(), Errors.SYNTAX);
            return arg + 2;
        }
        if ((options == Options.REPLY || options == Options.REPLY_DIFFERENCE) && call.is(arg, "WITHSCORES")) {
            withScores = true;
            return arg + 1;
        }
        if (options == Options.COUNT && behind >= 1 && call.is(arg, "LIMIT")) {
            limit = Arguments.atLeast(0, call.request(), arg + 1, "LIMIT can't be negative");
            return arg + 2;
        }
        throw Errors.SYNTAX;
    }

    boolean withScores() {
        return withScores;
    }

    /** Whether Redis 7.4 does not know the operation. Its result is then replicated instead. */
    boolean isNew() {
        return aggregate == ScoreAggregate.COUNT;
    }

    /** Sorts the sources by size, as Redis does. The order in which scores are added affects the last digit of a sum of fractions. */
    private void sortBySize() {
        Arrays.sort(sources, Comparator.comparingLong(ScoredSource::size));
    }

    void unite(SortedSetResult result) {
        sortBySize();
        for (ScoredSource source : sources) {
            source.forEach((member, score, expiryMs) -> {
                result.merge(member, aggregate.weighted(source.weight, score), expiryMs, aggregate);
                return true;
            });
        }
    }

    void intersect(SortedSetResult result) {
        sortBySize();
        sources[0].forEach((member, score, expiryMs) -> {
            double combined = combine(member, score);
            if (!Double.isNaN(combined)) {
                long earliestMs = expiryMs;
                for (int i = 1; i < sources.length; i++) {
                    earliestMs = ExpiringMembers.earlier(earliestMs, sources[i].expiryMs());
                }
                result.put(member, combined, earliestMs);
            }
            return true;
        });
    }

    /** The score in the intersection of a member of the first set, or NaN if another set does not contain the member. */
    private double combine(PackedElement member, double score) {
        double combined = aggregate.weighted(sources[0].weight, score);
        for (int i = 1; i < sources.length; i++) {
            double other = sources[i].score(member);
            if (Double.isNaN(other)) {
                return Double.NaN;
            }
            combined = aggregate.of(combined, aggregate.weighted(sources[i].weight, other));
        }
        return combined;
    }

    /** The number of members that all sets contain. Counting stops at the limit. */
    long countCommon() {
        sortBySize();
        long[] count = {0};
        sources[0].forEach((member, score, _) -> {
            count[0] += Double.isNaN(combine(member, score)) ? 0 : 1;
            return limit == 0 || count[0] < limit;
        });
        return count[0];
    }

    void subtract(SortedSetResult result) {
        sources[0].forEach((member, score, expiryMs) -> {
            if (isInNoOther(member)) {
                result.put(member, score, expiryMs);
            }
            return true;
        });
    }

    private boolean isInNoOther(PackedElement member) {
        for (int i = 1; i < sources.length; i++) {
            if (!Double.isNaN(sources[i].score(member))) {
                return false;
            }
        }
        return true;
    }
}
