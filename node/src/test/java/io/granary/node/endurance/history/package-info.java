/**
 * Checks whether a history is linearizable: whether each operation can have taken effect at one moment between its request and its reply.
 * The package has no sockets, threads or clocks, so its histories may come from real clients or from a simulation.
 */
package io.granary.node.endurance.history;
