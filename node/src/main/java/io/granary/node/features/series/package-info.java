/**
 * The commands that select time series by their labels, on one node or in all shards, DUMP of a long series, and the log of dropped
 * compaction rules. The queries themselves are in {@code modules.timeseries}. This package must not run a query on an event loop, except a
 * brief one, or one in a transaction or a script.
 */
package io.granary.node.features.series;
