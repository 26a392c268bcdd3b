/**
 * Nodes with faults, for all tests that kill, pause or cut off a node. A {@code Machine} runs one node, as a process or in the JVM of the
 * test. A {@code Testbed} is a cluster of them. This package checks no promise; its users do.
 *
 * <p>The benchmarks of {@code tools} compile {@code Testbed}, {@code Member}, {@code Machine} and {@code ProcessMachine} with the libraries
 * of the distribution alone. So these must use neither a library of the tests nor the simulator.
 */
package io.granary.node.trial;
