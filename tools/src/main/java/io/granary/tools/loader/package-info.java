/**
 * Writes keys into a cluster, and checks beforehand that their side state can follow. Side state is what a payload of DUMP lacks:
 * compaction rules, search indexes, module settings, BLESS and LIMIT. {@code restore} and {@code import} send their keys through the
 * {@code KeyLoader}; {@code follow} leaves that to the nodes. All three pass a {@code SideStateCheck}. This package never changes a
 * source, and never drops side state unless the operator has named it.
 */
package io.granary.tools.loader;
