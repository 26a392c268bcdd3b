/**
 * Count-Min sketches: the commands {@code CMS.*} of Redis's module for probabilistic types. Redis and Granary exchange sketches, so an
 * item must have the same counters in both. This package must not know how sketches are written to files.
 */
package io.granary.modules.countmin;
