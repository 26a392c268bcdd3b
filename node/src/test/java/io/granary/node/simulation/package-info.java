/**
 * Runs unchanged nodes and their clients on one thread, with virtual time and a simulated network, so that a seed repeats a play exactly.
 * The simulation lies below the JDK's API: the JVM of the plays gets rewritten classes in which threads, clocks, chance and sockets lead
 * to this package. A test uses {@link io.granary.node.simulation.Simulated}, {@link io.granary.node.simulation.Simulation} and
 * {@link io.granary.node.simulation.Host}. No decision of this package may depend on real time, on an address in memory, or on an earlier
 * play. docs/internals/simulation.md explains the method.
 */
package io.granary.node.simulation;
