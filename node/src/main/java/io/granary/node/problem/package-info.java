/**
 * What is wrong with this node, as the node itself knows it. Each part of the node that can refuse or delay something is a
 * {@link io.granary.node.problem.ProblemSource}. PROBLEMS, the metrics, the health checks and the CLI show the one list that results.
 * Nothing here may wait for a lock of a slot, a disk or another node: the list is needed most when these hang.
 */
@NullMarked
package io.granary.node.problem;

import org.jspecify.annotations.NullMarked;
