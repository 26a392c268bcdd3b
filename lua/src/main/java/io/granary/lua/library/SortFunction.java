package io.granary.lua.library;

import io.granary.lua.Call;
import io.granary.lua.LuaFunction;
import io.granary.lua.LuaTable;
import io.granary.lua.Operations;
import io.granary.lua.Results;

/**
 * {@code table.sort}: the quicksort of Lua 5.1 with the median of three as the pivot. The algorithm must be the same, because
 * scripts can observe which elements it compares, and the order of equal elements.
 */
final class SortFunction {

    private final Call call;
    private final LuaTable table;
    private final LuaFunction order;

    private SortFunction(Call call, LuaTable table, LuaFunction order) {
        this.call = call;
        this.table = table;
        this.order = order;
    }

    static Object sort(Call call) {
        LuaTable table = call.table(1);
        int length = table.length();
        LuaFunction order = call.isNil(2) ? null : call.function(2);
        new SortFunction(call, table, order).sort(1, length);
        return Results.none();
    }

    private boolean isLess(Object a, Object b) {
        call.state.work(1);
        if (order == null) {
            return Operations.less(call, a, b);
        }
        return Operations.isTrue(Results.first(call.invoke(order, a, b)));
    }

    /** Exchanges two elements if the second one is less than the first. */
    private void arrange(int first, int second) {
        Object a = table.getIndex(first);
        Object b = table.getIndex(second);
        if (isLess(b, a)) {
            table.setIndex(first, b);
            table.setIndex(second, a);
        }
    }

    private void exchange(int first, int second) {
        Object a = table.getIndex(first);
        table.setIndex(first, table.getIndex(second));
        table.setIndex(second, a);
    }

    private void sort(int from, int to) {
        int low = from;
        int high = to;
        while (low < high) {
            arrange(low, high);
            if (high - low == 1) {
                return;
            }
            int middle = (int) (((long) low + high) / 2);
            arrangeMiddle(low, middle, high);
            if (high - low == 2) {
                return;
            }
            int pivot = partition(low, middle, high);
            // Only the smaller part is sorted by recursion, so that the stack stays small.
            if (pivot - low < high - pivot) {
                sort(low, pivot - 1);
                low = pivot + 1;
            } else {
                sort(pivot + 1, high);
                high = pivot - 1;
            }
        }
    }

    private void arrangeMiddle(int low, int middle, int high) {
        Object value = table.getIndex(middle);
        Object first = table.getIndex(low);
        if (isLess(value, first)) {
            table.setIndex(middle, first);
            table.setIndex(low, value);
        } else {
            arrange(middle, high);
        }
    }

    /**
     * Moves the elements that are less than the middle element before it, and the others after it. Returns the new position of
     * the middle element.
     */
    private int partition(int low, int middle, int high) {
        Object pivot = table.getIndex(middle);
        exchange(middle, high - 1);
        int left = low;
        int right = high - 1;
        while (true) {
            left++;
            while (isLess(table.getIndex(left), pivot)) {
                if (left > high) {
                    throw invalidOrder();
                }
                left++;
            }
            right--;
            while (isLess(pivot, table.getIndex(right))) {
                if (right < low) {
                    throw invalidOrder();
                }
                right--;
            }
            if (right < left) {
                exchange(high - 1, left);
                return left;
            }
            exchange(left, right);
        }
    }

    private RuntimeException invalidOrder() {
        return call.error("invalid order function for sorting");
    }
}
