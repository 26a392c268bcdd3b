/**
 * Saves and loads all data of a node. Snapshots are written to a file or to replicas while commands run. They are loaded at the
 * start, or replace the current data. Only one snapshot runs at a time. A snapshot never blocks the event loops for longer than one
 * of its steps takes. The RDB file is always either the complete old one or the complete new one.
 *
 * <p>A snapshot needs no fork (docs/internals/adr/0005). A thread walks over all records, and a mark in each record tells whether the walk
 * has saved it. If a command changes a record that is not saved yet, it first passes the old state to the snapshot.
 *
 * <p>One thread writes the snapshot as an RDB, to the file or to replicas. The file is written beside the old one, synced, and
 * renamed over it ({@code Replacement}). A load fills a second set of databases, which replaces the first as a whole
 * (docs/internals/adr/0007).
 */
package io.granary.node.snapshot;
