/** Granary on other systems, processors and Javas, as far as one machine with Linux can imitate them. */
package io.granary.tools.platforms;
