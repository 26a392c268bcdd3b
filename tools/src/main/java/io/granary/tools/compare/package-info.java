/**
 * Compares the keys of primaries with those of their replicas, or of the standby. The nodes take their digests at the same point of the
 * replication log, so one unequal digest proves a difference; {@code io.granary.node.features.compare} explains how. The package never
 * counts a slot or a key as equal that it could not compare, and its memory does not grow with the data. It prints nothing.
 */
package io.granary.tools.compare;
