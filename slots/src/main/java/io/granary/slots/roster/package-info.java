/**
 * Off-heap tables for the names that clients register at a node: channels, patterns, tracking prefixes, and watched or
 * awaited keys. There may be millions of them, and a GC pause grows with the number of live objects. So an entry is a
 * cell of native memory, and never a Java object. Cells do not move, and an empty table holds no memory. The caller
 * guards each table.
 */
package io.granary.slots.roster;
