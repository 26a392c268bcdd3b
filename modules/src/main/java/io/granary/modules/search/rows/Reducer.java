package io.granary.modules.search.rows;

import io.granary.modules.search.expression.Value;

/** Computes one value from the rows of a group. */
interface Reducer {

    void add(Row row);

    Value result();
}
