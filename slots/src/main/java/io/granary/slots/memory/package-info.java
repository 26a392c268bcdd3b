/**
 * The allocator of a node's data. It manages one reserved region of virtual memory, the pages of this region, and sub-heaps with
 * cells. Only {@code NativeMemory} makes memory of an address. All other code uses offsets into this region, whose bounds the JVM checks. This
 * package does not know what a cell contains. It must never access memory outside the region, and never create a Java object for an allocation.
 */
package io.granary.slots.memory;
