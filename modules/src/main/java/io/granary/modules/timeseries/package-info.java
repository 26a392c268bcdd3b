/**
 * Time series: the commands {@code TS.*}. A write to a source series also changes the destinations of its compaction rules, which are
 * in the same slot. Replicas repeat this computation, so it must depend only on the unexpired samples and the state of the rules: never
 * on block boundaries, the clock or a directive. This package must not know how series are written to files, or which node owns a slot.
 */
package io.granary.modules.timeseries;
