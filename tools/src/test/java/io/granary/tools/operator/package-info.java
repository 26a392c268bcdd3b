/**
 * An operator in the simulator. After the faults of a play it reads {@code granary status}, and does what the first line says. The operator
 * must never act on its own knowledge of the faults: it only finds out whether a machine that it was told to start is gone.
 *
 * <p>{@code RedisOperator} is another kind of operator, who uses only {@code redis-cli}. {@code DifferentialOracle} judges its stories.
 */
package io.granary.tools.operator;
