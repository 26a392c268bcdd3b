/**
 * What a node does for search indexes beside the commands: it applies changes to them while it has time, also on replicas. The indexes
 * themselves are in {@code modules.search}.
 */
package io.granary.node.features.search;
