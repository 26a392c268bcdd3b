/**
 * Trials of clusters under faults, with real processes or in the simulator. A primary is killed, paused, separated from the network,
 * restarted, or hands over to its replica while a client writes. Afterwards, the trial checks which of the acknowledged writes exist.
 * Granary and redis-server run the same trials. This package ends all processes that it has started.
 *
 * <p>{@code tools/bench/failover} compiles {@link FailoverBench} with the libraries of the distribution alone. So the classes that it
 * uses must not use a library of the tests.
 */
package io.granary.tools.trial;
