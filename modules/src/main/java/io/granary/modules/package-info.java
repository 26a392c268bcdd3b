/**
 * The modules that {@code MODULE LIST} names: JSON documents ({@code json}), the probabilistic types ({@code bloom},
 * {@code cuckoo}, {@code countmin}, {@code topk} and {@code tdigest}, which share {@code sketch}), vector sets ({@code vector}) and search
 * ({@code search}, which reads JSON and uses the graph of vector sets). They are compiled into the server, and use the classes of
 * {@code slots} directly. {@code slots} knows none of their classes.
 *
 * <p>{@link io.granary.modules.DataCommands} and {@link io.granary.modules.DataTypes} add their commands and types to those of
 * {@code slots}. The rules of {@code slots} hold here, too: no I/O, no threads, no clock, and no knowledge of the owners of slots.
 */
package io.granary.modules;
