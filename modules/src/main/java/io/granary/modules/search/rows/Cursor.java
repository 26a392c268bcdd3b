package io.granary.modules.search.rows;

/**
 * What FT.CURSOR READ continues.
 *
 * @param rows the number of rows of a part
 * @param idleMaxMs after this time without use, the cursor is deleted
 */
public record Cursor(Aggregation aggregation, int rows, long idleMaxMs) {}
