/** The class that the simulated JVM has in {@code java.base}. It must use no class outside this module. */
package io.granary.node.simulation.hooks;
