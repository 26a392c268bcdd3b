/**
 * The steps of FT.AGGREGATE: rows of values that are loaded, grouped, sorted and computed, and cursors over them. Each step takes a row
 * from the step before it only when the next one needs a row, so most rows exist for a moment. GROUPBY and SORTBY collect rows; {@link
 * io.granary.modules.search.rows.RowMemory} limits them. The values come from {@link io.granary.modules.search.rows.Documents}: this
 * package never reads a key or an index.
 */
package io.granary.modules.search.rows;

