package io.granary.modules.timeseries;

/** The rows of a range, one after another: a timestamp with one value for each column. */
interface Rows {

    /** Moves to the next row. Returns false after the last one. */
    boolean next();

    long timestamp();

    int columns();

    double value(int column);
}
