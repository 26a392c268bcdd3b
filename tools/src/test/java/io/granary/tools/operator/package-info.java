/**
 * An operator in the simulator. After the faults of a play it reads {@code granary status}, and does what the first line says. The operator
 * must never act on its own knowledge of the faults: it only finds out whether a machine that it was told to start is gone.
 */
package io.granary.tools.operator;
