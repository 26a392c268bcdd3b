/**
 * Cuckoo filters: the commands {@code CF.*} of Redis's module for probabilistic types. Redis and Granary exchange filters, so the same
 * commands must leave the same bytes in both. This package must not know how filters are written to files.
 */
package io.granary.modules.cuckoo;
