/**
 * The format of a time series in memory. A series is one sequence of 64-bit words, which is stored in its record or in a byte tree:
 *
 * <pre>
 * header | links (compaction rules) | labels | blocks of samples
 * </pre>
 *
 * <p>All blocks but the last one have the same size, so a binary search finds a timestamp without a directory. Block boundaries depend
 * on the history of a value. They must never affect a reply, a compaction or a digest.
 */
package io.granary.modules.timeseries.storage;
