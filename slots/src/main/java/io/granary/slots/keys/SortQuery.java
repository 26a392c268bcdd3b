package io.granary.slots.keys;

import io.granary.resp.Request;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Effects;
import io.granary.slots.command.Errors;
import io.granary.slots.command.GrowingResult;
import io.granary.slots.command.KeyOption;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.list.ListCursor;
import io.granary.slots.list.ListValue;
import io.granary.slots.packed.DoubleParser;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.set.SetCursor;
import io.granary.slots.set.SetValue;
import io.granary.slots.sortedset.SortedSetCursor;
import io.granary.slots.sortedset.SortedSetValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One call of SORT: its options and its result. */
final class SortQuery implements AutoCloseable {

    private static final CommandException NOT_NUMBERS = Errors.err("One or more scores can't be converted into double");
    private static final KeyOption STORE = new KeyOption(List.of("STORE"), List.of("BY", "GET"), List.of("LIMIT"));
    private static final int OPTIONS = 2;

    /** The number of elements in one RPUSH for replicas. */
    private static final int REPEATED_TOGETHER = 1024;

    private final SlotCall call;
    private final List<SortPattern> gets = new ArrayList<>();
    private final SortedElements elements = new SortedElements();
    private final GrowingResult growth;

    private @Nullable SortPattern by;
    /** Whether the elements keep their order, because BY names the same key for all of them. */
    private boolean keepsOrder;
    /** Whether elements with equal weights may keep the order of a set, here or on a replica. */
    private boolean showsOrderOfSet;

    /** Whether the elements come from a set that has no order. */
    private boolean unordered;

    private boolean descending;
    private boolean alphabetic;
    private long offset;
    private long limit = -1;
    /** The key where the result is stored, or 0. */
    private final int storeArg;

    SortQuery(SlotCall call, boolean mayStore) {
        this.call = call;
        growth = GrowingResult.inBuffer(call);
        storeArg = mayStore ? storeArg(call.request()) : 0;
        try {
            int next = OPTIONS;
            while (next < call.argc()) {
                next = readOption(next, mayStore);
            }
        } catch (CommandException refusal) {
            close();
            throw refusal;
        }
    }

    /** The key of the last option STORE, or 0. */
    static int storeArg(Request request) {
        return STORE.last(request, OPTIONS);
    }

    /** Reads an option. Returns the index of the next argument. */
    private int readOption(int arg, boolean mayStore) {
        int behind = call.argc() - arg - 1;
        if (call.is(arg, "ASC") || call.is(arg, "DESC")) {
            descending = call.is(arg, "DESC");
            return arg + 1;
        }
        if (call.is(arg, "ALPHA")) {
            alphabetic = true;
            return arg + 1;
        }
        if (call.is(arg, "LIMIT") && behind >= 2) {
            offset = call.integerArg(arg + 1);
            limit = call.integerArg(arg + 2);
            return arg + 3;
        }
        if (mayStore && call.is(arg, "STORE") && behind >= 1) {
            return arg + 2;
        }
        if (call.is(arg, "BY") && behind >= 1) {
            readBy(arg + 1);
            return arg + 2;
        }
        if (call.is(arg, "GET") && behind >= 1) {
            requireSlot("GET", arg + 1);
            requirePermission("GET");
            gets.add(new SortPattern(call, arg + 1));
            return arg + 2;
        }
        throw Errors.SYNTAX;
    }

    private void readBy(int arg) {
        // As in Redis, one BY without a {@code *} is enough: a later BY does not make SORT sort again.
        keepsOrder |= SortPattern.isConstant(call, arg);
        if (!SortPattern.isConstant(call, arg)) {
            requireSlot("BY", arg);
            requirePermission("BY");
        }
        if (by != null) {
            by.close();
        }
        by = new SortPattern(call, arg);
    }

    private void requireSlot(String option, int arg) {
        if (!SortPattern.staysInSlot(call, arg)) {
            throw Errors.err(option + " option of SORT denied in Cluster mode when keys formed by the pattern may be in different "
                    + "slots.");
        }
    }

    private void requirePermission(String option) {
        if (!call.mayReadAllKeys()) {
            throw Errors.err(option + " option of SORT denied due to insufficient ACL permissions.");
        }
    }

    void run() {
        gather();
        long size = elements.count();
        long first = keepsOrder ? 0 : first(size);
        long end = keepsOrder ? size : end(size);
        sort(end);
        if (storeArg > 0) {
            store(first, end);
            return;
        }
        call.reply().array((end - first) * Math.max(1, gets.size()));
        forEachResult(first, end, value -> {
            if (value == null) {
                call.reply().nullBulk();
            } else {
                value.reply(call.reply());
            }
        });
    }

    private long first(long size) {
        return Math.clamp(offset, 0, size);
    }

    private long end(long size) {
        return limit < 0 ? size : Math.min(size, first(size) + Math.min(limit, size));
    }

    // -- the elements in their order; if they keep it, only those within LIMIT are gathered

    private void gather() {
        long record = call.lookupRead(1);
        if (record == SlotStore.NONE) {
            return;
        }
        switch (ValueType.of(call.store().type(record))) {
            case LIST -> gather(Objects.requireNonNull(ListValue.of(call, 1, record)));
            case SET -> gather(storeArg > 0 ? SetValue.asSource(call, 1, record) : SetValue.of(call, 1, record));
            case SORTED_SET -> gather(SortedSetValue.of(call, 1, record));
            default -> throw Errors.WRONG_TYPE;
        }
    }

    private void gather(ListValue list) {
        long size = list.size();
        long first = keepsOrder ? first(size) : 0;
        long count = keepsOrder ? end(size) - first : size;
        if (count > 0) {
            ListCursor cursor = list.from(keepsOrder && descending ? size - 1 - first : first, keepsOrder && descending);
            for (long i = 0; i < count && cursor.next(); i++) {
                add(cursor.element());
            }
        }
    }

    /** Collects the members of a set. Their order differs from node to node, so STORE and scripts always get them sorted. */
    private void gather(@Nullable SetValue set) {
        if (set == null) {
            // all members have expired
            return;
        }
        unordered = !set.encoding().isCompact();
        if (keepsOrder && (storeArg > 0 || call.isOfScript() || unordered)) {
            keepsOrder = false;
            alphabetic = true;
            if (by != null) {
                by.close();
                by = null;
            }
        }
        showsOrderOfSet = alphabetic && by != null;
        long first = keepsOrder ? first(set.size()) : 0;
        long end = keepsOrder ? end(set.size()) : set.size();
        SetCursor cursor = new SetCursor(set);
        for (long i = 0; i < end && cursor.next(); i++) {
            if (i >= first) {
                add(cursor.member());
            }
        }
    }

    private void gather(@Nullable SortedSetValue set) {
        if (set == null) {
            // all members have expired
            return;
        }
        set.callSkiplist();
        long size = set.size();
        long first = first(size);
        if (keepsOrder && first == end(size)) {
            return;
        }
        SortedSetCursor cursor = keepsOrder
                ? set.cursor(descending ? size - 1 - first : first, end(size) - first, descending) : set.cursor();
        while (cursor.next()) {
            add(cursor.member());
        }
    }

    private void add(PackedElement element) {
        growth.add(element.length());
        if (keepsOrder) {
            elements.add(element);
            return;
        }
        boolean weighted = by == null || by.find(element);
        PackedElement weight = by == null ? element : by.value();
        if (alphabetic && weighted) {
            growth.add(weight.length());
            elements.add(element, weight);
        } else if (alphabetic) {
            elements.add(element);
        } else {
            elements.add(element, weighted ? number(weight) : 0);
        }
    }

    private static double number(PackedElement weight) {
        double number = DoubleParser.parseStrictly(weight.bytes(), weight.offset(), weight.length());
        if (Double.isNaN(number)) {
            throw NOT_NUMBERS;
        }
        return number;
    }

    private void sort(long wanted) {
        elements.end();
        if (!keepsOrder && alphabetic) {
            elements.sortByString(wanted, descending, unordered);
        } else if (!keepsOrder) {
            elements.sortByNumber(wanted, descending);
        }
    }

    // -- the result

    /** Passes the elements, or the results of GET for each element, to the consumer. Missing results are null. */
    private void forEachResult(long first, long end, Consumer<@Nullable PackedElement> visitor) {
        for (long i = first; i < end; i++) {
            PackedElement element = elements.at(i);
            if (gets.isEmpty()) {
                visitor.accept(element);
            }
            for (SortPattern get : gets) {
                visitor.accept(get.find(element) ? get.value() : null);
            }
        }
    }

    private void store(long first, long end) {
        SlotStore keys = call.store();
        try (ResultList list = new ResultList(call, storeArg, growth)) {
            forEachResult(first, end, list::add);
            long previous = call.lookupWrite(storeArg);
            if (list.size() > 0) {
                int formerType = call.formerType(keys, previous);
                long record = list.store(previous);
                call.replaced(keys, formerType, record);
                if (showsOrderOfSet && call.recording()) {
                    repeat(Objects.requireNonNull(ListValue.of(call, storeArg, record)));
                }
                call.changedMany(list.size());
                call.alsoChanged(keys, storeArg, "sortstore");
            } else if (previous != SlotStore.NONE) {
                keys.remove(previous, call.hash(storeArg));
                call.changed(storeArg, "del");
            }
            call.reply().integer(list.size());
        }
    }

    /** Replicates the stored list in place of the call. */
    private void repeat(ListValue list) {
        call.rewriteAsDeletion(storeArg, false);
        ListCursor cursor = list.from(0, false);
        for (long left = list.size(); left > 0; left -= REPEATED_TOGETHER) {
            int together = (int) Math.min(left, REPEATED_TOGETHER);
            Effects effects = call.rewrite(2 + together).arg("RPUSH").arg(call.request(), storeArg);
            for (int i = 0; i < together && cursor.next(); i++) {
                effects.argCopy(cursor.element());
            }
        }
        call.repeatNotes(storeArg, call.find(call.store(), storeArg));
    }

    @Override
    public void close() {
        gets.forEach(SortPattern::close);
        if (by != null) {
            by.close();
        }
        elements.close();
    }
}
