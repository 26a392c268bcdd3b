package io.granary.modules.search.rows;

import io.granary.modules.search.expression.Value;
import java.util.List;

/** A reducer that can run on the rows of each node, and then on the states that the nodes have sent. */
interface Mergeable extends Reducer {

    /** What the reducer has kept of its rows. */
    List<Value> state();

    /** Adds the rows for which the {@link #state} of another node stands. */
    void merge(List<Value> state);

    /** This reducer with its state as the result. */
    default Reducer sending() {
        return new Reducer() {
            @Override
            public void add(Row row) {
                Mergeable.this.add(row);
            }

            @Override
            public Value result() {
                return new Value.Items(state());
            }
        };
    }

    /** This reducer for rows that have states in a column. */
    default Reducer merging(int column) {
        return new Reducer() {
            @Override
            public void add(Row row) {
                if (row.get(column) instanceof Value.Items(List<Value> state) && !state.isEmpty()) {
                    merge(state);
                }
            }

            @Override
            public Value result() {
                return Mergeable.this.result();
            }
        };
    }
}
