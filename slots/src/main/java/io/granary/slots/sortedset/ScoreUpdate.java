package io.granary.slots.sortedset;

import io.granary.resp.Request;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.SlotCall;
import io.granary.slots.memory.MemoryExhaustedException;
import java.util.function.IntToDoubleFunction;
import org.jspecify.annotations.Nullable;

/** Sets or increments the scores of members: ZADD with its options. ZINCRBY and GEOADD are variants of it. */
public final class ScoreUpdate {

    private static final CommandException NOT_A_NUMBER = Errors.err("resulting score is not a number (NaN)");

    private final SlotCall call;
    private boolean onlyNew;
    private boolean onlyPresent;
    private boolean onlyGreater;
    private boolean onlyLess;
    private boolean countsChanged;
    private boolean increments;

    /** The first argument after the options. */
    private int first = 2;

    private long added;
    private long updated;

    /** The new score of the last member. It is NaN if an option has prevented the change. */
    private double score;

    private ScoreUpdate(SlotCall call) {
        this.call = call;
    }

    /** Reads the options of ZADD, which begin with argument 2. */
    static ScoreUpdate zadd(SlotCall call, boolean increments) {
        ScoreUpdate update = new ScoreUpdate(call);
        update.increments = increments;
        while (update.first < call.argc() && (update.isCommonOption(update.first) || update.isOption(update.first))) {
            update.first++;
        }
        return update;
    }

    /** Reads the options of GEOADD. */
    public static ScoreUpdate geoadd(SlotCall call) {
        ScoreUpdate update = new ScoreUpdate(call);
        while (update.first < call.argc() && update.isCommonOption(update.first)) {
            update.first++;
        }
        return update;
    }

    private boolean isCommonOption(int arg) {
        if (call.is(arg, "NX")) {
            onlyNew = true;
        } else if (call.is(arg, "XX")) {
            onlyPresent = true;
        } else if (call.is(arg, "CH")) {
            countsChanged = true;
        } else {
            return false;
        }
        return true;
    }

    private boolean isOption(int arg) {
        if (call.is(arg, "GT")) {
            onlyGreater = true;
        } else if (call.is(arg, "LT")) {
            onlyLess = true;
        } else if (call.is(arg, "INCR")) {
            increments = true;
        } else {
            return false;
        }
        return true;
    }

    /** The first argument after the options. */
    public int first() {
        return first;
    }

    /** Whether both NX and XX were given. */
    public boolean isImpossible() {
        return onlyNew && onlyPresent;
    }

    /** Updates a sorted set with pairs of scores and members, and replies. */
    void run() {
        int arguments = call.argc() - first;
        if (arguments == 0 || arguments % 2 != 0) {
            throw Errors.SYNTAX;
        }
        if (isImpossible()) {
            throw Errors.err("XX and NX options at the same time are not compatible");
        }
        if ((onlyNew && (onlyGreater || onlyLess)) || (onlyGreater && onlyLess)) {
            throw Errors.err("GT, LT, and/or NX options at the same time are not compatible");
        }
        if (increments && arguments > 2) {
            throw Errors.err("INCR option supports a single increment-element pair");
        }
        run(2, call::floatArg);
    }

    /**
     * Updates a sorted set and replies.
     *
     * @param step the number of arguments for each member; the last of them is the member
     * @param scores reads the score of a member, given the first of its arguments. Refuses invalid scores
     */
    public void run(int step, IntToDoubleFunction scores) {
        // all scores are checked first, so that a command with an invalid score changes nothing
        for (int i = first; i < call.argc(); i += step) {
            score = scores.applyAsDouble(i);
        }
        SortedSetValue found = SortedSetValue.toWrite(call, 1);
        if (found != null || !onlyPresent) {
            update(found, step, scores);
        } else {
            score = Double.NaN;
        }
        if (!increments) {
            call.reply().integer(countsChanged ? added + updated : added);
        } else if (Double.isNaN(score)) {
            call.reply().nullBulk();
        } else {
            call.reply().dbl(score);
        }
    }

    private void update(@Nullable SortedSetValue found, int step, IntToDoubleFunction scores) {
        SortedSetValue set = found != null ? found : SortedSetValue.create(call, 1);
        set.expect((call.argc() - first) / step, call.settings().limits());
        String event = increments ? "zincr" : "zadd";
        int group = first;
        try {
            for (; group < call.argc(); group += step) {
                update(set, group + step - 1, call.argc() - first == step ? score : scores.applyAsDouble(group));
            }
        } catch (MemoryExhaustedException full) {
            call.changedMany(added + updated);
            call.keepPart(set.record(), set.size() == 0, group, event);
            throw full;
        }
        if (added + updated > 0) {
            call.changed(1, event, added + updated);
        }
    }

    private void update(SortedSetValue set, int memberArg, double value) {
        Request request = call.request();
        long offset = request.offset(memberArg);
        int length = request.length(memberArg);
        score = Double.NaN;
        if (!set.find(request.bytes(), offset, length)) {
            if (!onlyPresent) {
                set.add(request.bytes(), offset, length, value, call.settings().limits());
                score = value;
                added++;
            }
            return;
        }
        if (onlyNew) {
            return;
        }
        double before = set.score();
        double after = increments ? before + value : value;
        if (Double.isNaN(after)) {
            throw NOT_A_NUMBER;
        }
        if ((onlyLess && after >= before) || (onlyGreater && after <= before)) {
            return;
        }
        if (after != before) {
            set.setScore(request.bytes(), offset, length, after);
            updated++;
        }
        score = after;
    }
}
