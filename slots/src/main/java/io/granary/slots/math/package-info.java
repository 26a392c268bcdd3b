/** Functions of doubles whose results are stored. No result may depend on the processor, because replicas calculate it again. */
package io.granary.slots.math;
