/**
 * Vector sets: the value of a key, and the commands of Redis's module for them (modules/vector-sets/vset.c).
 *
 * <p>{@link io.granary.modules.vector.VectorSetValue} connects a key with its elements, which form a {@link
 * io.granary.modules.vector.graph.VectorGraph}. A vector set always is a tree, even if it is small. Replicas get each element with its
 * links, and so have the same graph. This package must not know how a vector set is written to files.
 */
package io.granary.modules.vector;
