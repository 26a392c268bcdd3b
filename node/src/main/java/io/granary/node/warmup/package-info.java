/**
 * Lets the JVM compile the code of a node before clients need it. Two temporary nodes in the same process serve the requests of
 * a script. They share only their code with the real node. See docs/internals/adr/0027-jit-warm-up.md.
 */
package io.granary.node.warmup;
