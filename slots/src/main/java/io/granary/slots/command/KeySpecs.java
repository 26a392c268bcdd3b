package io.granary.slots.command;

import io.granary.resp.Request;
import java.util.List;

/** The places of a command's keys: all its key specifications, and the three numbers that old clients and the dispatcher use. */
public final class KeySpecs {

    static final KeySpecs NONE = new KeySpecs(List.of(), null);

    private final List<KeySpec> list;
    private final KeyFinder finder;
    private final Range range;
    private final boolean movable;

    /** Whether only the finder knows where the keys of a request are, or how it uses them. */
    private final boolean variable;

    KeySpecs(List<KeySpec> list, KeyFinder finder) {
        this.list = List.copyOf(list);
        this.finder = finder;
        this.variable = list.stream().anyMatch(spec -> !(spec.begin() instanceof KeySpec.Index) || spec.has(KeyFlag.INCOMPLETE)
                || finder != null && spec.has(KeyFlag.VARIABLE_FLAGS));
        boolean single = list.size() == 1 && list.getFirst().plain();
        this.range = single ? range(list.getFirst()) : cover(list);
        this.movable = single ? list.getFirst().has(KeyFlag.INCOMPLETE) : !covers(list);
    }

    public List<KeySpec> list() {
        return list;
    }

    int firstKey() {
        return range.first;
    }

    int lastKey() {
        return range.last;
    }

    int keyStep() {
        return range.step;
    }

    /** Whether the three numbers do not describe all keys. */
    boolean movable() {
        return movable;
    }

    /** Whether keys follow a keyword, but no finder parses the options. Such a specification is only for COMMAND INFO. */
    boolean lacksFinder() {
        return finder == null && list.stream().anyMatch(spec -> spec.begin() instanceof KeySpec.Keyword);
    }

    /** Whether each request has one key, at the same place and used in the same way. */
    boolean isOneKey() {
        return list.size() == 1 && finder == null && !movable && range.first > 0 && range.first == range.last;
    }

    /** Whether the command may have keys. Arguments that only decide the slot do not count. */
    public boolean any() {
        return finder != null || list.stream().anyMatch(spec -> !spec.has(KeyFlag.NOT_KEY));
    }

    /**
     * Combines neighbouring plain specifications into a single range. If this range leaves out any key, the command has movable
     * keys (populateCommandLegacyRangeSpec of server.c).
     */
    private static Range cover(List<KeySpec> list) {
        Range cover = Range.NOTHING;
        for (KeySpec spec : list) {
            if (cover.continuedBy(spec)) {
                cover = cover.with(range(spec));
            }
        }
        return cover;
    }

    /** Whether this single range contains all keys. */
    private static boolean covers(List<KeySpec> list) {
        Range cover = Range.NOTHING;
        for (KeySpec spec : list) {
            if (!cover.continuedBy(spec) || spec.has(KeyFlag.INCOMPLETE)) {
                return false;
            }
            cover = cover.with(range(spec));
        }
        return true;
    }

    private static Range range(KeySpec spec) {
        int first = ((KeySpec.Index) spec.begin()).position();
        KeySpec.Range range = (KeySpec.Range) spec.find();
        return new Range(first, range.last() < 0 ? range.last() : first + range.last(), range.step());
    }

    private record Range(int first, int last, int step) {

        static final Range NOTHING = new Range(0, 0, 0);

        boolean continuedBy(KeySpec spec) {
            if (!spec.plain()) {
                return false;
            }
            Range next = range(spec);
            return next.step == 1 && (last == 0 || last == next.first - 1);
        }

        Range with(Range next) {
            return last == 0 ? next : new Range(Math.min(first, next.first),
                    Integer.compareUnsigned(last, next.last) > 0 ? last : next.last, 1);
        }
    }

    /**
     * Visits the keys of a request, and also arguments that only decide the slot, as keys do. If the specifications are not
     * enough, the command's own finder looks for the keys. Returns the number of keys. If the arguments are invalid, it returns
     * -1 and visits nothing.
     */
    int visit(Request request, KeyVisitor visitor) {
        if (!variable && !list.isEmpty() && walk(request, null) >= 0) {
            return walk(request, visitor);
        }
        return finder == null ? (list.isEmpty() ? 0 : -1) : finder.find(request, visitor);
    }

    /** Goes through the specifications once. With a null visitor it only checks whether all of them match the request. */
    private int walk(Request request, KeyVisitor visitor) {
        int keys = 0;
        for (int i = 0; i < list.size(); i++) {
            KeySpec spec = list.get(i);
            int begin = ((KeySpec.Index) spec.begin()).position();
            int first = first(spec.find(), begin);
            int last = last(spec.find(), begin, request);
            if (last < first || last >= request.count()) {
                return -1;
            }
            int step = step(spec.find());
            for (int key = first; key <= last; key += step) {
                keys++;
                if (visitor != null) {
                    visitor.visit(key, spec.flags());
                }
            }
        }
        return keys;
    }

    private static int first(KeySpec.Find find, int begin) {
        return find instanceof KeySpec.KeyCount count ? begin + count.first() : begin;
    }

    private static int step(KeySpec.Find find) {
        return switch (find) {
            case KeySpec.Range range -> range.step();
            case KeySpec.KeyCount count -> count.step();
            case KeySpec.UnknownFind _ -> 1;
        };
    }

    /** The argument of the last key; -1 if it is unknown. */
    private static int last(KeySpec.Find find, int begin, Request request) {
        return switch (find) {
            case KeySpec.Range range when range.last() >= 0 -> begin + range.last();
            case KeySpec.Range range when range.limit() == 0 -> request.count() + range.last();
            case KeySpec.Range range -> begin + (request.count() - begin) / range.limit() + range.last();
            case KeySpec.KeyCount count -> lastCounted(count, begin, request);
            case KeySpec.UnknownFind _ -> -1;
        };
    }

    private static int lastCounted(KeySpec.KeyCount count, int begin, Request request) {
        int at = begin + count.countAt();
        if (at >= request.count()) {
            return -1;
        }
        long keys = Arguments.integerOr(request, at, -1);
        return keys < 0 || keys >= request.count() ? -1 : begin + count.first() + ((int) keys - 1) * count.step();
    }
}
