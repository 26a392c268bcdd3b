/**
 * Two sites in the simulator: two clusters, the line between them, and the CLI. Tests of a standby extend {@link
 * io.granary.tools.sites.TwoSites}. They use only what an operator has: commands, machines and the network.
 */
package io.granary.tools.sites;
