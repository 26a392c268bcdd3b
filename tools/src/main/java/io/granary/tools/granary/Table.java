package io.granary.tools.granary;

import io.granary.node.system.HumanBytes;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/** A text table. Each column is as wide as its widest cell, and numbers are aligned to the right. */
final class Table {

    private static final String GAP = "  ";
    private static final int LAST_COLUMN_LEAST = 8;

    private final List<List<String>> rows;

    private Table(List<List<String>> rows) {
        this.rows = rows;
    }

    Table(String... headings) {
        this(new ArrayList<>());
        row(headings);
    }

    void row(String... cells) {
        rows.add(List.of(cells));
    }

    /**
     * The same table with as many columns as fit into the width. The last column may be cut, but its heading and its short
     * values fit.
     *
     * @param dispensable the headings of columns that may be left out, the first of them first
     */
    Table narrowed(int width, List<String> dispensable) {
        Table narrowed = this;
        for (int i = 0; i < dispensable.size() && narrowed.width() > width; i++) {
            narrowed = narrowed.without(dispensable.get(i));
        }
        return narrowed;
    }

    boolean fits(int width) {
        return width() <= width;
    }

    boolean has(String heading) {
        return rows.getFirst().contains(heading);
    }

    private int width() {
        int[] widths = widths();
        int last = widths.length - 1;
        return IntStream.of(widths).limit(last).sum() + GAP.length() * last + Math.min(widths[last], LAST_COLUMN_LEAST);
    }

    /** The same table without this column. */
    Table without(String heading) {
        int column = rows.getFirst().indexOf(heading);
        if (column < 0) {
            return this;
        }
        return new Table(rows.stream().map(row -> {
            List<String> cells = new ArrayList<>(row);
            cells.remove(column);
            return cells;
        }).toList());
    }

    private int[] widths() {
        int[] widths = new int[rows.getFirst().size()];
        for (List<String> row : rows) {
            for (int i = 0; i < widths.length; i++) {
                widths[i] = Math.max(widths[i], row.get(i).length());
            }
        }
        return widths;
    }

    void print(PrintWriter out) {
        int[] widths = widths();
        for (List<String> row : rows) {
            StringBuilder line = new StringBuilder();
            for (int i = 0; i < widths.length; i++) {
                String padding = " ".repeat(widths[i] - row.get(i).length());
                line.append(numeric(i) ? padding + row.get(i) : row.get(i) + padding).append(GAP);
            }
            out.println(line.toString().stripTrailing());
        }
    }

    /** {@code 16,384}. */
    static String grouped(long number) {
        return String.format(Locale.ROOT, "%,d", number);
    }

    /** Bytes in the largest unit of which there is at least one, as in INFO: {@code 1.50M}. */
    static String size(long bytes) {
        return HumanBytes.of(bytes);
    }

    /** {@code 1 node}, {@code 1,200 nodes}. */
    static String counted(long number, String one, String many) {
        return grouped(number) + " " + (number == 1 ? one : many);
    }

    private boolean numeric(int column) {
        return rows.stream().skip(1).map(row -> row.get(column)).allMatch(cell -> cell.matches("-|[\\d,]+"));
    }
}
