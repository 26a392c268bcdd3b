/** Cluster membership, bus connections and failure detection. */
package io.granary.gossip.members;
