/**
 * Plays of a pair of sites under faults. {@code Applications} write at both sites all the time, {@code Damage} breaks machines and the
 * line, and {@code Procedures} run the CLI. The {@code Ledger} then judges all that the applications have seen. The plays never look into a
 * node.
 */
package io.granary.tools.sites.plays;
