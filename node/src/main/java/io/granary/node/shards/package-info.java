/**
 * Scatter-gather queries: one node asks all shards, so that each slot counts exactly once, also during migrations and failovers. Search
 * and time series use it. A query is complete or fails: this package must never return the parts of only some slots.
 */
package io.granary.node.shards;
