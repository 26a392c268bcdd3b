/**
 * Trials of clusters under faults, with real processes or in the simulator. A primary is killed, paused, separated from the network,
 * restarted, or hands over to its replica while a client writes. Afterwards, the trial checks which of the acknowledged writes exist.
 * Granary and redis-server run the same trials and the same benchmarks of replication. This package ends all processes that it has started.
 *
 * <p>The scripts in {@code tools/bench} compile the benchmarks with the libraries of the distribution alone. So the benchmarks, and the
 * classes that they use, must not use a library of the tests.
 */
package io.granary.tools.trial;
