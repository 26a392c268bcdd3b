package io.granary.modules.search.rows;

import io.granary.modules.search.expression.Expression;
import io.granary.modules.search.rows.Step.Reduction;
import io.granary.slots.command.CommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The steps of a request, in their order. APPLY, FILTER, GROUPBY and SORTBY load the fields that they need and that no earlier step has
 * loaded. After GROUPBY there are no documents any more, so each field must come from an earlier step.
 */
final class Pipeline {

    /** The number of rows after SORTBY if neither MAX nor LIMIT tells it. */
    private static final int SORTED_DEFAULT = 10;

    private final Documents documents;
    private final Run run;
    private final Columns columnsOfDocuments = new Columns();
    private Columns columns = columnsOfDocuments;
    private Rows rows = this::read;
    private long unreadDocuments;
    private LongSupplier rowsLeft = () -> unreadDocuments;
    private boolean loadsAll;
    private boolean hasEnded;

    /** Throws the error of the first step that cannot run. */
    Pipeline(List<Step> steps, Documents documents, Run run) {
        this.documents = documents;
        this.run = run;
        unreadDocuments = documents.count();
        documents.computed().forEach(this::loadSortKey);
        for (int i = 0; i < steps.size(); i++) {
            add(steps.get(i), i + 1 < steps.size() ? steps.get(i + 1) : null);
        }
    }

    /** The names of the fields of the rows after the last step. */
    List<String> names() {
        return columns.names();
    }

    /** The next row after the last step; null as for {@link Rows#next}. */
    @Nullable Row next() {
        return rows.next();
    }

    /** The most rows that {@link #next} can still return, once it has returned the first one. */
    long rowsLeft() {
        return rowsLeft.getAsLong();
    }

    private @Nullable Row read() {
        if (!run.mayRead()) {
            return null;
        }
        int document = documents.next();
        if (document == Documents.END) {
            run.count += hasEnded ? 0 : documents.unread();
            hasEnded = true;
            return null;
        }
        run.count++;
        unreadDocuments--;
        return new Row(document, columnsOfDocuments.names().size());
    }

    private void add(Step step, @Nullable Step following) {
        switch (step) {
            case Step.Load load -> {
                requireDocuments();
                load.fields().forEach(this::load);
            }
            case Step.LoadAll _ -> {
                requireDocuments();
                loadsAll = true;
                each(row -> row.others(documents.all(row.document)));
            }
            case Step.Reserve reserve -> {
                reserve.names().forEach(columns::add);
                loadsAll |= reserve.all();
            }
            case Step.LoadLate late -> {
                filter(row -> documents.exists(row.document));
                late.fields().forEach(this::load);
                each(row -> row.others(late.all() ? documents.all(row.document) : Map.of()));
            }
            case Step.Apply apply -> {
                Expression expression = Expression.of(apply.expression(), this::operand);
                int column = columns.add(apply.name());
                each(row -> row.set(column, expression.evaluate(row)));
            }
            case Step.Filter filter -> keepIf(Expression.of(filter.expression(), this::operand));
            case Step.Count _ -> count(following);
            case Step.GroupBy groupBy -> group(groupBy);
            case Step.SortBy sortBy -> sort(sortBy, following);
            case Step.Limit limit -> limit(new Limiting(rows, limit.offset(), limit.count(), run.countsAll));
        }
    }

    private void limit(Limiting limiting) {
        LongSupplier arriving = rowsLeft;
        rows = limiting;
        rowsLeft = () -> Math.min(limiting.left(), arriving.getAsLong());
    }

    /** Adds a step that changes each row. */
    private void each(Consumer<Row> change) {
        filter(row -> {
            change.accept(row);
            return true;
        });
    }

    private void keepIf(Expression condition) {
        filter(row -> {
            boolean stays = condition.evaluate(row).isTrue();
            if (!stays) {
                run.dropRow();
            }
            return stays;
        });
    }

    private void filter(Predicate<Row> condition) {
        RowSteps steps = rows instanceof RowSteps last ? last : new RowSteps(rows);
        steps.add(condition);
        rows = steps;
    }

    // -- fields of documents

    private boolean hasDocuments() {
        return columns == columnsOfDocuments;
    }

    private void requireDocuments() {
        if (!hasDocuments()) {
            throw new CommandException("LOAD cannot come after GROUPBY");
        }
    }

    private int load(Step.Loaded field) {
        int column = columns.add(field.name());
        each(row -> row.set(column, documents.field(row.document, field.source())));
        return column;
    }

    private int loadSortKey(String name) {
        int column = columns.add(name);
        each(row -> row.set(column, documents.sortKey(row.document, name)));
        return column;
    }

    /** Whether {@code LOAD *} has found all fields of hashes. Of JSON documents it finds only {@code $}. */
    private boolean isLoaded(String name) {
        return hasDocuments() && loadsAll && (documents.areHashes() || name.equals("$"));
    }

    /** The column of a field that APPLY or FILTER names. */
    private int operand(String name) {
        int column = columns.find(name);
        if (column >= 0) {
            return column;
        }
        if (isLoaded(name)) {
            return load(new Step.Loaded(name, name));
        }
        if (hasDocuments() && documents.isSortable(name)) {
            return loadSortKey(name);
        }
        throw new CommandException("Property `" + name + "` not loaded nor in pipeline");
    }

    /** The column of a field that another step names; -1 if there is none. */
    private int find(String name) {
        int column = columns.find(name);
        if (column >= 0 || !hasDocuments()) {
            return column;
        }
        if (documents.isKnown(name)) {
            return loadSortKey(name);
        }
        return isLoaded(name) ? load(new Step.Loaded(name, name)) : -1;
    }

    // -- steps that collect rows

    private void group(Step.GroupBy groupBy) {
        int[] keys = new int[groupBy.names().size()];
        for (int i = 0; i < keys.length; i++) {
            keys[i] = find(groupBy.names().get(i));
            if (keys[i] < 0) {
                throw new CommandException("No such property `" + groupBy.names().get(i) + "`");
            }
        }
        Reducers reducers = new Reducers(this::argument, columns, run);
        List<Supplier<Reducer>> made = new ArrayList<>();
        groupBy.reductions().forEach(each -> made.add(reducers.of(each)));
        Columns results = new Columns();
        groupBy.names().forEach(name -> addResult(results, name));
        groupBy.reductions().stream().map(Reduction::name).forEach(name -> addResult(results, name));
        Groups groups = new Groups(rows, run, keys, made, results);
        rows = groups;
        rowsLeft = groups::left;
        columns = results;
    }

    private static void addResult(Columns results, String name) {
        if (results.find(name) >= 0) {
            throw new CommandException("Property `" + name + "` specified more than once");
        }
        results.add(name);
    }

    /** The column of an argument of a reducer. */
    private int argument(String argument) {
        String name = Step.name(argument);
        int column = find(name);
        if (column < 0) {
            throw new CommandException("Property is not present in document or pipeline: `" + name + "`");
        }
        return column;
    }

    private void count(@Nullable Step following) {
        long[] arrived = new long[1];
        each(_ -> arrived[0]++);
        sort(new Step.SortBy(List.of(), 0), following);
        Rows source = rows;
        rows = () -> {
            Row row = source.next();
            run.count = arrived[0];
            return row;
        };
    }

    private void sort(Step.SortBy sortBy, @Nullable Step following) {
        List<Sorting.Key> keys = new ArrayList<>();
        for (Step.SortKey key : sortBy.keys()) {
            int column = find(key.name());
            if (column < 0) {
                throw new CommandException("Property `" + key.name() + "` not loaded nor in schema");
            }
            keys.add(new Sorting.Key(column, key.descending()));
        }
        long max = sortBy.max() == 0 ? Long.MAX_VALUE : sortBy.max();
        if (following instanceof Step.Limit limit) {
            max = max == Step.SortBy.NO_MAX ? limit.offset() + limit.count() : Math.min(max, limit.offset() + limit.count());
        } else if (max == Step.SortBy.NO_MAX) {
            max = keys.isEmpty() ? Long.MAX_VALUE : SORTED_DEFAULT;
        }
        Sorting sorting = new Sorting(rows, run, keys, max);
        rows = sorting;
        rowsLeft = sorting::left;
    }
}
