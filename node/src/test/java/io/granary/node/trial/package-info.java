/**
 * Nodes with faults, for all tests that kill, pause or cut off a node. A {@code Machine} runs one node, as a process or in the JVM of the
 * test. {@code Machines} are a cluster of them with its network. This package checks no promise; its users do.
 *
 * <p>The benchmarks of {@code tools} compile {@code Machine} and {@code ProcessMachine} with the libraries of the distribution alone. So
 * these two must use neither a library of the tests nor the simulator.
 */
package io.granary.node.trial;
